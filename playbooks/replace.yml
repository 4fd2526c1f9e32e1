# SPDX-License-Identifier: GPL-3.0-or-later
---
# Starts a new machine in place of a lost one, while clients write. The new machine copies all data from the other nodes.
#   -e replace_lost=<host>      a machine of the inventory that has a new, empty disk
#   -e replace_lost=<address>   of a node that is dead for good. First replace its machine in the inventory with the new one.
# Never start the lost node with its old data again: two leaders would then be possible.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml

- name: Start the new machine
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the lost machine is named
      ansible.builtin.fail:
        msg: "Name the lost machine, if its disk is empty, or else the address of the node that never returns: -e replace_lost=<host or address>"
      when: replace_lost | default('') == ''
      run_once: true

    - name: Start the new machine
      ansible.builtin.import_role:
        name: eventstore.cluster.scaling
        tasks_from: main.yml
      vars:
        preflight_certificates: true
        scaling_lost: "{{ replace_lost }}"
        start_empty: "{{ replace_lost }}"
