# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Copy the rest of the data to the planned directories
  eventstore.cluster.es_move_data:
    nodes: "{{ __services_host.nodes }}"
    files: "{{ __services_host | eventstore.cluster.es_files }}"
    version: "{{ preflight_plan.version }}"
  register: services_patched

- name: Write the configuration of this host
  ansible.builtin.import_tasks: files.yml

- name: Point the timers at the new directories
  eventstore.cluster.es_timers:
  when: __services_has_timers
