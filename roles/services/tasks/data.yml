# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Check the cluster name in database_remove_data
  ansible.builtin.fail:
    msg: "database_remove_data is {{ database_remove_data }}, but the cluster is {{ preflight_plan.cluster_name }}. Nothing was removed."
  when: database_remove_data | default('') not in ['', preflight_plan.cluster_name]
  run_once: true

- name: Check that the removal succeeded on every host
  ansible.builtin.fail:
    msg: >-
      No data were removed, because the removal failed before on {{ services_failed | join(', ') }}. Fix the cause and run it again, or exclude these
      hosts with --limit.
  vars:
    services_failed: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) }}"
  when:
    - database_remove_data | default('') != ''
    - services_failed | length > 0

# Data are removed only if the operator gives the name of the cluster.
- name: Remove the data, or check that they can be removed
  eventstore.cluster.es_data:
    directories: "{{ __services_host.nodes | map(attribute='data') | flatten }}"
    nodes: "{{ services_nodes | items2dict(key_name='config', value_name='data') | dict2items(key_name='config', value_name='data') }}" # no secrets
    state: absent
  vars:
    services_nodes: "{{ __services_host.nodes | selectattr('data') }}"
  when: database_remove_data | default('') != ''
  check_mode: "{{ services_check_data or ansible_check_mode }}"
  register: services_data
  changed_when: services_data is changed and not services_check_data

# Without a record, a node can start with an empty directory.
- name: Remove the records of the data directories
  eventstore.cluster.es_config:
    path: "{{ item | join }}"
    state: absent
  loop: "{{ __services_host.nodes | map(attribute='config') | product(services_records) }}"
  vars:
    services_records: [.history, .restore, .data, .upgrade, .migration, .migration-scan, .hold-copy, .hold]
  when:
    - database_remove_data | default('') != ''
    - not services_check_data
    - __services_host.platform == 'linux'
