# SPDX-License-Identifier: GPL-3.0-or-later
---
# Compares the options of the running nodes with the plan, over HTTP, and fails if they differ. It logs in to the machines only if a node differs or does not
# answer. With eventstore_admin_password, playbook status compares them too, but does not fail.
#   -e eventstore_report=FILE.json   also writes the result as data
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: drift

- name: Compare the options of running nodes with the plan
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Read the options of every node
      eventstore.cluster.es_step: {run: drift.check_planned}
      register: drift_first
      run_once: true

    - name: Read the deployed node addresses, if a node differs or does not answer
      eventstore.cluster.es_step: {run: servers.inspect}
      when: not drift_first.is_as_planned

    - name: Check for configuration drift
      eventstore.cluster.es_step: {run: drift.conclude}
      run_once: true
