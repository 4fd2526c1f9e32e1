# SPDX-License-Identifier: GPL-3.0-or-later
---
# Copies the data of one node while the cluster runs. Takes a node in sync that is not the leader; choose another machine with --limit.
#   eventstore_backup_dir    directory on that machine, on another disk than the data (default: /var/backups/eventstore)
#   eventstore_backup_keep   number of backups to keep (default: 7)
#   eventstore_backup_fetch  directory on the controller, to which the backup is copied too
#   -e break_lease=<owner>   releases the lease of a killed run; the error message shows the owner
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: backup

- name: Back up a node
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Ask every node
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true
      run_once: true

    - name: Choose the node
      ansible.builtin.set_fact:
        backup_name: "{{ backup_choice.name }}"
      vars: &choice
        backup_choice: "{{ ansible_facts.es_gossip | eventstore.cluster.es_backup_node(ansible_play_hosts, explain=true) }}"
      run_once: true

    - name: Check that a node can be backed up
      ansible.builtin.fail:
        msg: "{{ backup_choice.refusal }}"
      vars: *choice
      when: backup_name == ''
      run_once: true

    # For backup_verify. Nodes from 20.6 on take it with EnableAtomPubOverHttp.
    - name: Write an event that will be in the backup
      eventstore.cluster.es_canary:
        cluster: "{{ preflight_plan.cluster }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
        required: false
      register: backup_event
      run_once: true

    - name: Back up the node
      eventstore.cluster.es_backup:
        name: "{{ backup_name }}"
        data: "{{ backup_options.Db }}"
        index: "{{ backup_options.Index | default(omit) }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        keep: "{{ eventstore_backup_keep | default(omit) }}"
        fetch: "{{ eventstore_backup_fetch | default(omit) }}"
        event: "{{ backup_event.event }}"
        cluster: "{{ preflight_plan.cluster | combine({'break_lease': break_lease | default(none)}) }}"
      vars:
        backup_options: "{{ (preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', backup_name.split('/') | last) | first).options }}"
      when: backup_name.split('/') | first == inventory_hostname
