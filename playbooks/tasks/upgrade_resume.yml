# SPDX-License-Identifier: GPL-3.0-or-later
---
# An interrupted run may have left a host stopped: until it runs, no other node can be stopped.
- name: Check the projections if all hosts with the old version are stopped
  eventstore.cluster.es_step: {run: upgrade.prepare_stopped}
  run_once: true

- name: Start the stopped hosts
  ansible.builtin.include_tasks: upgrade_start.yml
  when: inventory_hostname in upgrade_decision.stopped and not ansible_check_mode

- name: Check that no host has failed
  ansible.builtin.import_tasks: upgrade_progress.yml

- name: Wait until the nodes are in sync
  eventstore.cluster.es_step: {run: upgrade.await_resumed}
  register: services_ready
  run_once: true

- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_all_hooks.yml
  when: services_ready.unfinished | length > 0
