# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make a node with the new ClusterSize leader
  eventstore.cluster.es_master:
    cluster: "{{ scaling_step.plan.cluster }}"
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default(omit) }}"
    wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else omit }}"
    machine: "{{ scaling_step.host }}"
