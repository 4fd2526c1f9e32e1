# SPDX-License-Identifier: GPL-3.0-or-later
---
# Stops the services of all machines, or of those in --limit, the leader's machine last.
#   -e stop_cluster=<cluster name>   required if the cluster would lose its quorum
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: stop

- name: Stop the cluster, or some of its hosts
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    preflight_playbook: stop
    stop_last: "{{ (ansible_facts.es_gossip.master or {}).host | default('') }}"
  tasks:
    - name: Check that no other service runs this cluster's nodes
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: others

    - name: Use the deployed addresses of the nodes
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: follow

    - name: Check that the cluster can lose these nodes
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: lose

    - name: Stop the services of all hosts except the leader's
      ansible.builtin.import_role: &stop
        name: eventstore.cluster.services
        tasks_from: service
      vars: &stopped
        services_state: stopped
      when: inventory_hostname != stop_last

    - name: Stop the services of the leader's host
      ansible.builtin.import_role: *stop
      vars: *stopped
      when: inventory_hostname == stop_last

    - name: Show the result
      eventstore.cluster.es_report:
        outcome: "{{ preflight_plan | eventstore.cluster.es_outcome('stopped', ansible_play_hosts_all, ansible_play_hosts, check=ansible_check_mode) }}"
      run_once: true
