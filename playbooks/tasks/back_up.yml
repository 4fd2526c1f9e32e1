# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks backup and scavenge: copies a node of __backup_hosts, by default of any host of the play.
# It logs in only to the host that it copies and to one that lists the repository, so that a host that is down or hangs cannot fail the backup.
- name: Read the state of the cluster
  eventstore.cluster.es_gossip_facts: &gossip
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  run_once: true

- name: Look for the nodes at their deployed addresses, which may differ from the inventory
  when: preflight_playbook | default('') == 'backup' and __backup_first.name == ''
  vars:
    __backup_first: "{{ ansible_facts.es_gossip | eventstore.cluster.es_backup_node(ansible_play_hosts, explain=true) }}"
  ignore_unreachable: true
  block:
    - name: Read what is deployed
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: look.yml

    - name: Use the deployed addresses
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: follow

    - name: Read the state of the cluster again
      eventstore.cluster.es_gossip_facts: *gossip
      run_once: true

- name: Ask which node's files the repository has
  eventstore.cluster.es_backup_info:
    cluster: "{{ preflight_plan.cluster.name }}"
    repository: "{{ preflight_plan.hosts[inventory_hostname].config_dir }}/repository.json"
    brief: true # a host that cannot be read gives no answer, instead of failing
  vars:
    __backup_candidate: "{{ ansible_facts.es_gossip | eventstore.cluster.es_backup_node(__backup_hosts | default(ansible_play_hosts, true), true) }}"
  when:
    - eventstore_backup_repository | default('', true) | length > 0 and ansible_play_hosts | length > 1
    - inventory_hostname == __backup_candidate.name.split('/') | first
  register: __backup_listing

- name: Choose the node
  ansible.builtin.set_fact:
    __backup_choice: "{{ ansible_facts.es_gossip
      | eventstore.cluster.es_backup_node(__backup_hosts | default(ansible_play_hosts, true), true, {}, __backup_names) }}"
    __backup_tried: {}
    __backup_stored: "{{ __backup_names }}"
  vars:
    __backup_names: "{{ ansible_play_hosts | map('extract', hostvars) | map(attribute='__backup_listing.stored', default=[]) | flatten }}"
  run_once: true

- name: Check that a node can be backed up
  eventstore.cluster.es_refuse:
    msg: "{{ __backup_choice.refusal }}"
  when: __backup_choice.name == ''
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

- name: Back up the chosen node
  ansible.builtin.import_tasks: back_up_node.yml
