# SPDX-License-Identifier: GPL-3.0-or-later
---
# The turn of a machine in a roll, with what eventstore_turn asks for. What fails here fails the machine, and no other one is stopped.
- name: Run maintenance and its hooks on this host
  block:
    - name: Check that the cluster acknowledges writes, before the stop
      eventstore.cluster.es_canary: &canary
        cluster: "{{ services_canary | default(preflight_plan.cluster) }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
      when: eventstore_turn.canary | default(false)

    - name: Run the operator's tasks before the stop
      ansible.builtin.import_tasks: before_hooks.yml

    - name: Record that the hooks before the stop have succeeded
      ansible.builtin.set_fact:
        services_hooks: "{{ services_hooks | combine({'is_in_before': false}) }}"

    - name: Restart this host's services, or run its maintenance tasks
      ansible.builtin.include_tasks: "{{ services_middle | default('service.yml') }}"

    - name: Record that the restart is done, for the report of a later failure
      ansible.builtin.set_fact:
        services_hooks: "{{ services_hooks | combine({'is_restarted': true}) }}"

    - name: Check that the cluster acknowledges writes, after the restart
      eventstore.cluster.es_canary: *canary
      when: eventstore_turn.canary | default(false)

    - name: Run the operator's tasks after the restart
      ansible.builtin.import_tasks: after_hooks.yml
  rescue:
    - name: Record for the next run that a hook has failed before the stop
      eventstore.cluster.es_hooks:
        state: begun
        has_before_failed: true
      when: services_hooks.is_in_before | default(false)

    - name: Collect a support bundle for the failure
      eventstore.cluster.es_collect:
        path: "{{ eventstore_turn.support }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
      register: services_support
      when: eventstore_turn.support | default('') != ''
      failed_when: false

    - name: Report the failure
      ansible.builtin.import_tasks: pass_failure_on.yml
      vars:
        services_where: "{{ ' What explains it is in ' ~ services_support.archive if services_support.archive is defined else '' }}"
