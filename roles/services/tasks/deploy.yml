# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the files and start the services of this host
  eventstore.cluster.es_machine:
    parts: "{{ services_parts | default(['files', 'services']) }}"
    cluster: "{{ __services_cluster }}"
    start_empty: "{{ start_empty is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'start_empty') }}"
  register: services_results
