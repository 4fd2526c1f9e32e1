# SPDX-License-Identifier: GPL-3.0-or-later
---
# What ran when this was last done in the same run, and does not go on after the elections since then, is enabled again.
- name: Check the disks and projections
  eventstore.cluster.es_health:
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default(omit, true) }}"
    enable: "{{ quorum_health.running | default([]) }}"
  register: quorum_health
  run_once: true
