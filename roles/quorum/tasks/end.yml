# SPDX-License-Identifier: GPL-3.0-or-later
---
# An election can leave projections stopped. Those that were running earlier in the playbook are enabled again.
- name: Wait for the cluster, and show it
  eventstore.cluster.es_step:
    run: summary.end
    until: "{{ quorum_until }}"
    timeout: "{{ quorum_timeout }}"
    settle: "{{ quorum_settle }}"
    done: "{{ quorum_done }}"
    version: "{{ quorum_version }}"
    lines: "{{ quorum_outcome | default(omit) }}"
  run_once: true
