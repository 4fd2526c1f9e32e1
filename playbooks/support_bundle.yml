# SPDX-License-Identifier: GPL-3.0-or-later
---
# Collects everything that helps to explain a problem into one zip file on this computer: status, plan and configuration without secrets, the logs of the last
# day, what the nodes say over HTTP, kernel limits, and free space. Changes nothing.
#   -e support_directory=DIR     where to write the file (default: the current directory)
#   eventstore_admin_password    adds the answers that need a user
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: support_bundle

- name: Collect a support bundle
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Read the deployed node addresses
      eventstore.cluster.es_step: {run: servers.inspect}

    - name: Collect diagnostics from each host
      eventstore.cluster.es_step: {run: support.collect}

    - name: Show the path of the file
      eventstore.cluster.es_step: {run: support.show_bundle}
      run_once: true
