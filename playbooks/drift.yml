# SPDX-License-Identifier: GPL-3.0-or-later
---
# Compares the options of the running nodes with the plan, over HTTP, and fails if they differ. It logs in to the machines only to find a node that does not
# answer. With eventstore_admin_password, playbook status compares them too, but does not fail.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: drift

- name: Compare the options of running nodes with the plan
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    drift_found: "{{ drift_first if drift_again is skipped else drift_again }}"
  tasks:
    - name: Read the options of every node
      eventstore.cluster.es_drift: &user
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
      register: drift_first
      run_once: true

    - name: Retry unanswered nodes at their deployed addresses
      when: drift_first.compared | length < preflight_plan.endpoints | selectattr('kind', 'eq', 'database') | length
      block:
        - name: Read the deployed node addresses
          eventstore.cluster.es_servers:
            nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
          register: status_services

        - name: Read the options of every node at its deployed address
          eventstore.cluster.es_drift: *user
          register: drift_again
          run_once: true

    - name: Check for configuration drift
      eventstore.cluster.es_refuse:
        problems: "{{ drift_found.problems }}"
      when: drift_found.problems | length > 0
      run_once: true

    - name: Show which nodes were compared
      eventstore.cluster.es_report:
        outcome: ["As planned: {{ drift_found.compared | join(', ') }}"]
      run_once: true
