# SPDX-License-Identifier: GPL-3.0-or-later
---
# Starts a new machine in place of a lost one, while clients write. The new machine copies all data from the other nodes.
#   -e lost=<host>      a machine of the inventory that has a new, empty disk; or one with eventstore_leaving, next to which the inventory has the new one
#   -e lost=<address>   of a node that is dead for good, if its machine is no longer in the inventory
#   -e replace_lost=<host or address>   another name of lost
# Never start the lost node with its old data again: two leaders would then be possible.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: replace

- name: Start the new host
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  vars:
    replace_named: "{{ query('eventstore.cluster.es_option', 'lost', 'replace_lost') | flatten | join(',') }}"
  tasks:
    - name: Check that the lost host is named
      eventstore.cluster.es_refuse:
        msg: >-
          Set the extra variable lost to the name of the lost host. If that is no longer in the inventory, set it to the address of its node.
        remedies:
          - purpose: To see which node is missing
            commands: [{playbook: status}]
      when: replace_named == ''
      run_once: true

    - name: Start the new host
      ansible.builtin.import_role:
        name: eventstore.cluster.scaling
        tasks_from: main.yml
      vars:
        preflight_certificates: true
        scaling_lost: "{{ replace_named }}"
        start_empty: "{{ replace_named }}"
