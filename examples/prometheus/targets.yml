# SPDX-License-Identifier: GPL-3.0-or-later
---
# Writes the addresses with metrics of the inventory's cluster as a file for file_sd_configs of Prometheus.
#   -e targets_file=/etc/prometheus/eventstore.json
#   -e targets_of=nodes    those of the nodes, which serve metrics themselves from 23.10 on
- name: Write the targets for Prometheus
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    targets_plan: "{{ groups[eventstore_inventory_group | default('eventstore')] | eventstore.cluster.es_plan(hostvars) }}"
    targets_managers: "{{ targets_plan.endpoints | selectattr('kind', 'eq', 'manager') | map(attribute='address') }}"
    targets_exporters: "{{ targets_plan.hosts.values() | map(attribute='exporter') | select | map(attribute='listen') | flatten }}"
    targets_databases: "{{ targets_plan.endpoints | selectattr('kind', 'eq', 'database') | list }}"
    targets_addresses: "{{ targets_databases | map(attribute='address') }}"
    # With TLS, Prometheus has to ask by a name that the certificate has.
    targets_hosts: "{{ targets_databases | map(attribute='server_name') | map('regex_replace', '^(.*:.*)$', '[\\1]') }}"
    targets_nodes: "{{ targets_hosts | zip(targets_addresses | map('split', ':') | map('last')) | map('join', ':') if targets_plan.tls
      else targets_addresses }}"
    targets_entry:
      targets: "{{ targets_nodes if targets_of | default('') == 'nodes' else targets_managers + targets_exporters }}"
      labels: {cluster: "{{ targets_plan.cluster_name }}"}
  tasks:
    - name: Write the file
      ansible.builtin.copy:
        content: "{{ [targets_entry] | to_nice_json }}\n"
        dest: "{{ targets_file | default('eventstore.json') }}"
        mode: "0644"
