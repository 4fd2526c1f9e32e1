# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the projections if all hosts with the old version are stopped
  eventstore.cluster.es_upgrade:
    step: turn
    hosts: "{{ __upgrade_status.stopped }}"
  when: __upgrade_status.stopped | length > 0 and not upgrade_abandon
  run_once: true

- name: Start stopped hosts in the new version
  ansible.builtin.include_tasks: bring.yml
  vars:
    upgrade_brought: "{{ [] if ansible_check_mode else __upgrade_status.stopped }}"
  when: __upgrade_status.stopped | length > 0 or __upgrade_status.problems | length > 0

- name: Wait until the nodes are in sync
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    quorum_until: ready
  when: __upgrade_status.stopped | length > 0
