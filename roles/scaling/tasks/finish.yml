# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set up the exporter and the timers for the new size
  eventstore.cluster.es_machine:
    parts: [services]
    cluster: "{{ scaling_step.after.cluster }}"
