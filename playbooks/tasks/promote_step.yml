# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote: one step. es_service checks the quorum before the stop, and that a voter has a place before the start.
- name: Run the hooks before the role changes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: before_hooks.yml
  when: inventory_hostname in promotion_step.changes and promotion.runs_hooks

- name: Stop and hold the node
  eventstore.cluster.es_step: {run: promote.stop}
  when: inventory_hostname in promotion_step.stops

- name: Write the file with the new role
  eventstore.cluster.es_step: {run: deploy.write_files}
  when: inventory_hostname in promotion_step.changes

- name: Start the node
  eventstore.cluster.es_step: {run: promote.start}
  when: inventory_hostname in promotion_step.starts
  register: services_results

- name: Wait until the nodes have caught up with the leader
  eventstore.cluster.es_step: {run: promote.await_log, number: "{{ promotion_step.number }}"}
  run_once: true

- name: Run the hooks after the role has changed
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: after_hooks.yml
  when: inventory_hostname in promotion_step.starts and promotion.runs_hooks
