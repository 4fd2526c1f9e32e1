# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml

- name: Find out whether the hosts of later batches have data
  ansible.builtin.include_tasks: later_batches.yml
  when: ansible_play_hosts | difference(ansible_play_batch) | length > 0

- name: Check the hosts
  ansible.builtin.import_tasks: machines.yml

- name: Show advice about the hosts
  eventstore.cluster.es_step: {run: requirements.show_advice}
  run_once: true
