# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of each host
  eventstore.cluster.es_preflight:
    plan: "{{ preflight_plan.hosts[inventory_hostname] | combine(preflight_cluster) }}"
    certificates: "{{ preflight_certificates | default(false) }}"
  vars:
    preflight_cluster:
      dns: "{{ preflight_plan.dns }}"
      provider: "{{ preflight_plan.provider }}"
      version: "{{ preflight_plan.version }}"
      start_empty: "{{ start_empty is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'start_empty') }}"
  register: preflight_look
