# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote. promotion_aside: the machines whose old data are aside by now.
- name: Count the events that only this host has
  eventstore.cluster.es_promotion:
    state: compared
    kept: "{{ promotion.kept }}"
    is_aside: "{{ inventory_hostname in promotion_aside }}"
  when: inventory_hostname in promotion.returning + promotion.returned
  register: promotion_compared

- name: Report the number of events that were not replicated
  eventstore.cluster.es_promotion:
    state: told
  run_once: true
