# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Remove the software
  eventstore.cluster.es_distribution:
    home: "{{ preflight_plan.hosts[inventory_hostname].software.home }}"
    state: absent
    keep_shared: true
