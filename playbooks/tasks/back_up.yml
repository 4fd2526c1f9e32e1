# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks backup and scavenge: copies a node of backup_hosts, by default of any machine of the play.
- name: Ask every node
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  run_once: true

- name: Choose the node
  ansible.builtin.set_fact:
    backup_node: "{{ backup_choice.name }}"
  vars: &choice
    backup_choice: "{{ ansible_facts.es_gossip | eventstore.cluster.es_backup_node(backup_hosts | default(ansible_play_hosts, true), explain=true) }}"
  run_once: true

- name: Check that a node can be backed up
  ansible.builtin.fail:
    msg: "{{ backup_choice.refusal }}"
  vars: *choice
  when: backup_node == ''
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
    name: "{{ backup_node }}"
    data: "{{ backup_options.Db }}"
    index: "{{ backup_options.Index | default(omit) }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    keep: "{{ eventstore_backup_keep | default(omit) }}"
    fetch: "{{ eventstore_backup_fetch | default(omit) }}"
    event: "{{ backup_event.event }}"
    current: true
    cluster: "{{ preflight_plan.cluster | combine({'break_lease': break_lease | default(none)}) }}"
  vars:
    backup_options: "{{ (preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', backup_node.split('/') | last) | first).options }}"
  register: backup_made
  when: backup_node.split('/') | first == inventory_hostname
