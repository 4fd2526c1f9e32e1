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
      eventstore.cluster.es_servers:
        nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
      register: status_services

    - name: Collect diagnostics from each host
      eventstore.cluster.es_collect:
        path: "{{ support_directory | default(lookup('ansible.builtin.env', 'PWD')) }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
      register: support_done

    - name: Show the path of the file
      eventstore.cluster.es_report:
        outcome: ["Collected in {{ support_done.archive }}. Secrets are masked; read it before you give it away"]
      run_once: true
