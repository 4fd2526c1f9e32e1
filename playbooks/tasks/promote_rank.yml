# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote, after the stop of all nodes. It is a file of its own, as a skipped task would replace what is registered.
- name: Read the log of each node again
  eventstore.cluster.es_promotion:
    state: seen
  when: preflight_plan.hosts[inventory_hostname].nodes | length > 0
  register: promotion_seen

- name: Choose the best log
  eventstore.cluster.es_promotion:
    state: decided
    is_stopped: true
  register: promotion
  run_once: true
