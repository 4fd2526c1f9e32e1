# SPDX-License-Identifier: GPL-3.0-or-later
---
# Brings back a cluster without quorum. Shows how far the log of each node goes and which nodes are missing, then starts the nodes, the most advanced first.
# Starts nothing if an acknowledged write could be lost, or with --check.
#   -e lost=<hosts>   machines that never return; they are left out
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: recover

- name: Show the state of the cluster, and start the nodes that its quorum needs
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: &recover
    preflight_playbook: recover
  tasks:
    - name: Check that a start does not change the version of a node
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_only_version: true

    - name: Use the deployed directories and addresses
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: follow

    - name: Read the checkpoints
      when: preflight_plan.hosts[inventory_hostname].platform == 'linux' # on Windows, preflight has read them
      vars:
        recover_nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
        # names: a loop's items are shown with -v
        recover_items: "{{ recover_nodes | map(attribute='name') | product(['epoch.chk', 'writer.chk', 'truncate.chk']) }}"
        recover_path: "{{ (recover_nodes | selectattr('name', 'equalto', item.0) | first).options.Db }}/{{ item.1 }}"
      block:
        - name: Find the checkpoints of each node
          ansible.builtin.stat:
            path: "{{ recover_path }}"
            follow: true
            get_attributes: false
            get_checksum: false
            get_mime: false
          loop: "{{ recover_items }}"
          register: __recover_found

        - name: Read the log position of each node
          ansible.builtin.slurp:
            src: "{{ recover_path }}"
          loop: "{{ recover_items }}"
          loop_control:
            index_var: recover_index
          when: __recover_found.results[recover_index].stat.exists
          register: recover_checkpoints

    - name: Look for corrupt files
      eventstore.cluster.es_servers:
        nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
      when:
        - preflight_plan.hosts[inventory_hostname].platform == 'linux'
        - not (ansible_facts.es_gossip.has_quorum or ansible_facts.es_gossip.is_stalled)
      register: __recover_files

    - name: Decide which hosts are started first
      ansible.builtin.set_fact:
        recover_order: "{{ ansible_facts.es_gossip | eventstore.cluster.es_recovery(preflight_plan, recover_read, hostvars, asked=ansible_play_hosts_all) }}"
      vars:
        recover_read: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['recover_checkpoints', 'results']))) }}"
      run_once: true

    - name: Show the state of the cluster
      eventstore.cluster.es_report:
        outcome: "{{ recover_order.lines }}"
      run_once: true

    - name: Check that no acknowledged write can be lost
      eventstore.cluster.es_refuse:
        problems: "{{ recover_order.problems }}"
      when: recover_order.problems | length > 0
      run_once: true

    - name: Order the hosts by log position
      ansible.builtin.add_host:
        name: "{{ item.1 }}"
        groups: "{{ item.0 }}"
      loop: "{{ (['recover_first'] | product(recover_order.order)) + (['recover_last'] | product(recover_order.last)) }}"
      changed_when: false

- name: Start the nodes with data, the highest log position first
  hosts: recover_first
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars: *recover
  tasks:
    - name: Start stopped services
      ansible.builtin.import_role: &start
        name: eventstore.cluster.services
        tasks_from: service

    # If the next host fails, the playbook ends without its summary.
    - name: Show the progress
      eventstore.cluster.es_report:
        outcome: ["{{ preflight_plan.cluster_name }}: started on {{ ansible_play_hosts_all[: ansible_play_hosts_all.index(inventory_hostname) + 1]
          | join(', ') }}"]
      when: not ansible_check_mode and inventory_hostname != ansible_play_hosts_all | last

- name: Wait until the cluster has quorum
  hosts: recover_first
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: *recover
  tasks:
    - name: Wait until the cluster has quorum
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end

- name: Start empty nodes, which will replicate from scratch
  hosts: recover_last
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    <<: *recover
    # A replica that has data keeps them, unless the operator names it.
    start_empty: "{{ inventory_hostname if preflight_look.nodes | rejectattr('has_data') | length > 0 else '' }}"
  tasks:
    - name: Start stopped services
      ansible.builtin.import_role: *start

- name: Show the cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: *recover
  tasks:
    - name: Wait until the cluster has quorum
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_done: recovered
        quorum_outcome: "{{ recover_order.corrupt | default([]) }}"
