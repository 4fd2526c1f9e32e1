# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan
  vars:
    __preflight_like: status

- name: Wait for the cluster, and show it
  eventstore.cluster.es_step:
    run: summary.end_batch
    until: "{{ quorum_until }}"
    timeout: "{{ quorum_timeout }}"
    settle: "{{ quorum_settle }}"
    done: "{{ quorum_done }}"
    version: "{{ quorum_version }}"
  run_once: true
