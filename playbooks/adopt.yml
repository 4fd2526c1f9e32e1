# SPDX-License-Identifier: GPL-3.0-or-later
---
# Writes an inventory for a running cluster, with which playbook site has nothing to change. The top of the file lists what you have to check. Changes nothing
# on the machines. Start with the names or addresses of the machines, or with an inventory of the plugin eventstore.cluster.gossip.
#   eventstore_admin_password     also compares this inventory with the options of the running nodes, and names the differences
#   -e adopt_inventory=FILE.yml   file to write on this computer (default: adopted.yml); must not exist. A cluster of the vendor's package is named after it:
#                                 orders.yml makes orders
# With eventstore_inventory_group, it adopts the hosts of that group and writes them as that group, for an inventory with several clusters.
- name: Check that the inventory has hosts
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: adopt
    check_plan: false

- name: Adopt a running cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # without one of its machines, the inventory would be that of another cluster
  tasks:
    - name: Check that no file would be overwritten
      eventstore.cluster.es_step: {run: adopt.check_file}
      run_once: true

    - name: Read the options of the running servers
      eventstore.cluster.es_step: {run: adopt.find_servers}

    - name: Check that a running node was found on every host
      eventstore.cluster.es_step: {run: adopt.check_servers}
      register: adopt_trust

    - name: Create the directory for trusted CAs
      ansible.builtin.file:
        path: "{{ adopt_trust.directory }}"
        state: directory
        mode: "0755"
      delegate_to: localhost
      vars: &unprivileged
        ansible_become: false # the keyword would lose against a variable of the group all
      run_once: true
      changed_when: false # the recap would count it for a host
      when: adopt_trust.authorities != ''

    - name: Copy the CAs that the nodes trust
      ansible.builtin.copy:
        content: "{{ adopt_trust.authorities }}"
        dest: "{{ adopt_trust.directory }}/ca.crt"
        mode: "0644"
        force: false
      delegate_to: localhost
      vars: *unprivileged
      run_once: true
      changed_when: false
      when: adopt_trust.authorities != ''

    - name: Make the inventory, and compare it with the running nodes
      eventstore.cluster.es_step: {run: adopt.compose}
      register: adopt_made
      run_once: true

    - name: Write the inventory
      ansible.builtin.copy:
        content: "{{ adopt_made.text }}"
        dest: "{{ adopt_made.path }}"
        mode: "0644"
      delegate_to: localhost
      vars: *unprivileged
      run_once: true
      changed_when: ansible_diff_mode # Ansible shows the diff of changed tasks only

    - name: Show the result
      eventstore.cluster.es_step: {run: adopt.report}
      run_once: true
