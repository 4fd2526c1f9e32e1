# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the cluster, and stop the playbook
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: failed
  vars:
    quorum_done: "{{ rolling_done | default('patched') }}"
    quorum_reached: "{{ __rolling_patched }}"
