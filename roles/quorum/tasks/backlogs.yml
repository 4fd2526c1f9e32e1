# SPDX-License-Identifier: GPL-3.0-or-later
---
# es_service makes this check too, but only when it stops the leader, which comes last.
# Making it here lets the run fail before any node has been restarted.
- name: Check that no subscription would skip events
  eventstore.cluster.es_backlogs:
    cluster: "{{ preflight_plan.cluster }}"
    stopping: "{{ quorum_stopping }}"
    wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else omit }}"
  when: quorum_stopping | length > 0
  run_once: true
