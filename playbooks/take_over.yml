# SPDX-License-Identifier: GPL-3.0-or-later
---
# Takes over a cluster that other services run: the vendor's package, or on Windows a wrapper such as NSSM. One machine at a time, the leader's last. Use the
# inventory that playbook adopt has written. If a node does not come back, it returns to its former service, and no other one is stopped. After an
# interruption, run it again.
#   -e take_over_changes=<cluster name>   accepts options that change
#   -e take_over_back=<cluster name>      returns the nodes to their former services
#   -e stop_cluster=<cluster name>        required for a cluster of one node, which is down for some seconds
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: take_over

- name: Check and prepare all hosts while the nodes run
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  tasks:
    - name: Read the options of the running servers
      eventstore.cluster.es_step: {run: take_over.find_servers}
      register: __take_over_direction

    - name: Collect the state of each host
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: look.yml
      vars:
        preflight_sets_up: "{{ __take_over_direction.sets_up }}"

    - name: Check that the cluster can be taken over, and plan the order of the hosts
      eventstore.cluster.es_step: {run: take_over.decide}
      register: take_over_plan
      run_once: true

    - name: Check the subscriptions before the first stop
      eventstore.cluster.es_step: {run: turn.protect_backlogs}
      run_once: true

    - name: Copy the software from the installed package
      ansible.builtin.import_role:
        name: eventstore.cluster.distribution
        tasks_from: install.yml
      vars:
        distribution_copy_of: "{{ take_over_plan.turns[inventory_hostname].copy_of }}"
      when: inventory_hostname in take_over_plan.prepared

    - name: Write the configuration of this host
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: files.yml
      when: inventory_hostname in take_over_plan.prepared

    - name: Order the hosts, the leader's last
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: take_over_turns
      loop: "{{ take_over_plan.order }}"
      changed_when: false

- name: Take over the nodes one host at a time
  hosts: take_over_turns
  gather_facts: false
  strategy: ansible.builtin.linear
  serial: 1
  tasks:
    - name: Switch the nodes of this host to the other service
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: take_over.yml
      vars:
        services_state: "{{ take_over_plan.state }}"
        services_replaces: "{{ take_over_plan.turns[inventory_hostname].replaces }}"
        services_only: "{{ services_replaces | list }}"

- name: Wait until the cluster is stable
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  tasks:
    - name: Protect the services from automatic updates, and set up the exporter and the timers
      eventstore.cluster.es_step: {run: take_over.finish_host}

    - name: Wait until the cluster is stable
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end.yml
      vars:
        quorum_until: ready
        quorum_settle: 5
        quorum_done: "{{ take_over_plan.done }}"
