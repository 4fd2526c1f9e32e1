# SPDX-License-Identifier: GPL-3.0-or-later
---
# Starts a new machine in place of a lost one, while clients write. The new machine copies all data from the other nodes.
#   -e lost=<host>      a machine of the inventory that has a new, empty disk; or one with eventstore_leaving, next to which the inventory has the new one
#   -e lost=<address>   of a node that is dead for good, if its machine is no longer in the inventory
#   -e destroyed_hosts=<address>   of a lost machine that can never run again, and so needs no ban
# The nodes ban the lost address until the inventory has it again, or its machine is declared destroyed.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: replace

- name: Start the new host
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_hosts(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the lost host is named
      eventstore.cluster.es_step: {run: scale.require_lost}
      run_once: true

    - name: Start the new host
      ansible.builtin.import_tasks: tasks/scale.yml
      vars:
        preflight_certificates: true
        start_empty: "{{ lost }}"
