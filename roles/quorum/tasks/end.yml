# SPDX-License-Identifier: GPL-3.0-or-later
---
# An election can leave projections stopped. Those that health.yml found running earlier in the play are enabled again.
- name: Wait for the cluster, and show it
  eventstore.cluster.es_report:
    wait:
      until: "{{ quorum_until }}"
      stopping: "{{ quorum_stopping | default(omit) }}"
      restarts: "{{ quorum_restarts | default(omit) }}"
      timeout: "{{ quorum_timeout }}"
      settle: "{{ quorum_settle }}"
      user: "{{ eventstore_admin_user | default(omit) }}"
      password: "{{ eventstore_admin_password | default(omit, true) }}"
      enable: "{{ quorum_health.running | default([]) }}"
      done: "{{ quorum_done }}"
      version: "{{ quorum_version }}"
      show: "{{ quorum_show | default(true) }}"
    outcome: "{{ quorum_outcome | default([]) }}"
    failure: "{{ quorum_refusal | default('') }}"
    path: "{{ eventstore_report | default(omit) }}"
  register: quorum_health
  run_once: true
