# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote.
- name: Count the events that only this host has
  eventstore.cluster.es_step: {run: promote.count_own_events}

- name: Report the number of events that were not replicated
  eventstore.cluster.es_step: {run: promote.report_own_events}
  run_once: true
