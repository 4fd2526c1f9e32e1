# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scale. Takes the chosen step, and then includes itself for the next one.
- name: Wait until the leadership is stable
  eventstore.cluster.es_step: {run: scale.await_calm}
  when: scale_step.awaits_calm
  run_once: true

- name: Make a node with the new ClusterSize leader
  eventstore.cluster.es_step: {run: scale.hand_over}
  when: scale_step.is_hand_over
  run_once: true

- name: Start, restart or remove a node
  ansible.builtin.include_tasks: scale_node.yml
  when: inventory_hostname == scale_step.turn.host

- name: Take a step between a single node and a cluster
  ansible.builtin.include_tasks: job.yml
  vars:
    job_decides: convert.list_tasks
    services_hold: scale
  when: scale_step.converts

- name: Wait until all running nodes follow one leader
  eventstore.cluster.es_step: {run: scale.await_leader}
  when: scale_step.awaits_leader
  run_once: true

- name: Choose the next step
  ansible.builtin.import_tasks: scale_choose.yml

- name: Continue with the next step
  ansible.builtin.include_tasks: scale_step.yml
  when: not scale_step.is_done
