# SPDX-License-Identifier: GPL-3.0-or-later
---
# Stops, starts and restarts, as the variables services_* say; see read_intent in plugins/plugin_utils/steps/service.py.
- name: Make sure that the services of this host are {{ services_state }}
  eventstore.cluster.es_step: {run: service.bring}
  register: services_results
