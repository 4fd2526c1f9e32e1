# SPDX-License-Identifier: GPL-3.0-or-later
---
# The turn of one host: decide, hooks, work, hooks. A failure ends the playbook, so that no other host is stopped.
#
# A playbook first assigns a Turn to each host (plugins/plugin_utils/service/schedule.py), and then imports take_turns.yml, which runs this file.
# scale has its own order of hosts, and runs this file itself. So does the entry point turn.
# services_work is the task file that stops and starts the services: one of this role, or tasks/NAME.yml of the playbooks.
# services_decides and services_fails can name steps of the playbook that add to turn.decide and turn.fail.
# The quorum does not depend on this file: es_service checks each stop.
- name: Take the turn of this host
  vars:
    __services_is_turn: true # a step then fails if the host is unreachable, so that the rescue runs
  block:
    - name: Decide whether this host takes its turn now
      eventstore.cluster.es_step:
        run: "{{ services_decides | default('turn.decide') }}"
      register: services_turn

    # To load an import in the included file, ansible-core 2.16 evaluates this name again, without the host's variables.
    - name: Do the work, between the operator's hooks if there are any
      ansible.builtin.include_tasks: "{{ 'with_hooks.yml' if services_turn.has_hooks | default(false) else services_work }}"
      when: services_turn.is_now
  rescue:
    - name: Show the cluster, and stop the playbook
      eventstore.cluster.es_step:
        run: "{{ services_fails | default('turn.fail') }}"
      any_errors_fatal: true
