# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replaces the corrupt files of a node with verified copies from another node or a backup, resets wrong checkpoints, and cuts a torn log at its last complete
# batch. It works on one node at a time, and keeps the original files. After an interruption, run it again.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: repair

- name: Find the corrupt files
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  vars: &repair
    preflight_playbook: repair
    services_hold: repair
    services_hold_arguments:
      stop_cluster: "{{ stop_cluster | default('') }}"
      repair_discard: "{{ repair_discard | default('') }}"
  tasks:
    - name: Check that a start does not change the version of a node
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_only_version: true

    - name: Leave the changes of the inventory pending
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: follow

    - name: Verify the files of each node
      eventstore.cluster.es_repair:
        step: examine
        node: "{{ item }}"
      loop: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
      register: __repair_found

    # Until the nodes that are down have been repaired, no other one may be stopped.
    - name: Put the hosts whose nodes are down first
      ansible.builtin.group_by:
        key: "{{ 'repair_none' if not __repair_due else 'repair_running' if __repair_due | map(attribute='is_in_sync') is all else 'repair_down' }}"
      vars:
        __repair_due: "{{ __repair_found.results | selectattr('is_due') }}"
      changed_when: false

- name: Repair one node at a time
  hosts: "{{ (groups | default({})).repair_down | default([]) + (groups | default({})).repair_running | default([]) or '!all' }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars: *repair
  tasks:
    - name: Repair the nodes of this host
      ansible.builtin.include_tasks: tasks/repair_node.yml
      loop: "{{ __repair_found.results | selectattr('is_due') | sort(attribute='is_in_sync,is_intact') }}"
      loop_control:
        loop_var: __repair_turn
        label: "{{ __repair_turn.item }}"
        extended: true
      when: inventory_hostname in groups[eventstore_inventory_group | default('eventstore')] # not of a cluster that the same run has repaired before

- name: Show the cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: *repair
  tasks:
    - name: Say what a dry run would do
      eventstore.cluster.es_report:
        outcome:
          - "{{ preflight_plan.cluster_name }}: {{ 'would be repaired' if __repair_hosts else 'nothing to repair' }} on
            {{ (__repair_hosts or ansible_play_hosts) | join(', ') }} (check mode)"
      vars:
        __repair_hosts: "{{ ansible_play_hosts | select('in', __repair_planned + __repair_resumed + __repair_corrupt) }}"
        __repair_all: "{{ ansible_play_hosts | map('extract', hostvars) }}"
        __repair_planned: "{{ __repair_all | selectattr('__repair_plan', 'defined') | selectattr('__repair_plan', 'changed')
          | map(attribute='inventory_hostname') }}"
        __repair_resumed: "{{ __repair_all | selectattr('__repair_found', 'changed') | map(attribute='inventory_hostname') }}"
        __repair_corrupt: "{{ __repair_all | map(attribute='__repair_found.results') | flatten | selectattr('is_intact', 'defined') | rejectattr('is_intact')
          | map(attribute='label') | map('split', '/') | map('first') }}"
      when: ansible_check_mode
      run_once: true

    - name: End a dry run
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - name: Collect what was repaired
      eventstore.cluster.es_repair:
        step: summarize
        node: "{{ item }}"
      loop: "{{ __repair_found.results | selectattr('is_due') | map(attribute='item') }}"
      register: __repair_done

    - name: Wait until the cluster has quorum
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: "{{ 'quorum' if __repair_found.results | map(attribute='expects_quorum') is all else 'none' }}"
        quorum_done: checked for corruption
        quorum_outcome: "{{ ansible_play_hosts | map('extract', hostvars, '__repair_done') | map(attribute='results', default=[]) | flatten
          | map(attribute='lines') | flatten }}"

    # The other nodes are enough for a quorum, and a node can fall silent after it has joined.
    - name: Check the repaired nodes that are not in sync
      vars:
        __repair_in_sync: "{{ quorum_health.ansible_facts.es_gossip.members | selectattr('in_sync') | map(attribute='name') }}"
        __repair_late: "{{ __repair_found.results | selectattr('is_due') | rejectattr('label', 'in', __repair_in_sync) }}"
      when: __repair_late | length > 0
      block:
        - name: Wait until they have joined
          ansible.builtin.import_role:
            name: eventstore.cluster.services
            tasks_from: service
          vars:
            services_state: started
            services_only: "{{ __repair_late | map(attribute='service') | unique }}"

        - name: Say that they have joined
          eventstore.cluster.es_report:
            outcome: ["{{ __repair_late | map(attribute='label') | join(', ') }}: in the cluster now, or catching up with it"]
          when: quorum_health.ansible_facts.es_gossip.has_quorum
