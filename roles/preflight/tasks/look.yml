# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of each host
  eventstore.cluster.es_step: {run: preflight.inspect}
  register: preflight_look
