# SPDX-License-Identifier: GPL-3.0-or-later
---
# An election can leave projections stopped. This task therefore registers which projections are running.
# When it runs again later in the play, or end.yml does, those that have stopped since are enabled again.
- name: Check the disks and projections
  eventstore.cluster.es_health:
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default(omit, true) }}"
    enable: "{{ quorum_health.running | default([]) }}"
  register: quorum_health
  run_once: true
