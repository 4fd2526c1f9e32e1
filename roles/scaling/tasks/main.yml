# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Record the lost hosts
  ansible.builtin.set_fact:
    scaling_left_out: "{{ preflight_plan.lost }}"
  when: preflight_plan.lost | default([]) | length > 0
  run_once: true

- name: Plan the cluster, with the hosts that leave
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: known
  vars:
    preflight_with_leaving: true

- name: Leave out the lost hosts # noqa: var-naming[no-role-prefix] (the plan is that of role preflight)
  ansible.builtin.set_fact:
    preflight_plan: "{{ preflight_plan | combine({'lost': scaling_left_out}) }}"
  when: scaling_left_out is defined
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Choose the first step
  ansible.builtin.import_tasks: choose.yml
  vars:
    preflight_sets_up: "{{ ['repository', 'timers'] if preflight_plan.cluster_size > 1 else ['timers'] }}" # a conversion to one node needs no storage

# After the look at the machines, whose fence says which common name counts.
- name: Check the certificates of all hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.certificates
    tasks_from: check

- name: Check that no pending change requires a full stop
  eventstore.cluster.es_refuse:
    msg: >-
      Nothing was changed. A change of all nodes of {{ preflight_plan.cluster_name }} waits in staged files, and a node that got it alone would not find the
      others. Use the inventory with the present hosts for either way.
    remedies:
      - purpose: To deploy it, while no client can read or write
        commands: [{playbook: stop, variables: {stop_cluster: "{{ preflight_plan.cluster_name }}"}}, {playbook: start}]
      - purpose: Or take it out of the inventory, and then
        commands: [{playbook: site}]
  when: ansible_play_hosts | map('extract', hostvars, 'preflight_look') | map(attribute='staged_files', default=[]) | select | length > 0
  run_once: true

# Else the play would end half way, with nodes of two sizes.
- name: Check that the leader can be asked to resign
  eventstore.cluster.es_master:
    cluster: "{{ scaling_step.plan.cluster }}"
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default(omit) }}"
    wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else omit }}"
  check_mode: true
  when: scaling_step.hands_over
  run_once: true

- name: Check that the conversion can be finished
  ansible.builtin.include_tasks: convert_check.yml
  when: scaling_step.converts or (scaling_step.hands_over and preflight_plan.cluster_size == 1)

- name: Check that the new hosts can get their certificates and files
  eventstore.cluster.es_machine:
    parts: [software, certificates, files]
  check_mode: true
  diff: false
  changed_when: false
  when: inventory_hostname in scaling_step.joining | default([])

- name: Check the hooks before the first stop
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: check_hooks.yml
  vars:
    services_has_turn: "{{ scaling_step.action != '' }}"

# A download that fails later would leave the cluster without a voter that has already been removed.
- name: Install the software on the new hosts
  eventstore.cluster.es_machine:
    parts: [software]
  when:
    - inventory_hostname in scaling_step.joining | default([])
    - inventory_hostname != scaling_step.host
    - not ansible_check_mode

# The hosts that run must let a new one in before it starts.
- name: Open the firewall to all hosts, on Windows
  eventstore.cluster.es_firewall:
  when:
    - preflight_plan.hosts[inventory_hostname].firewall is mapping
    - inventory_hostname not in scaling_step.left

# An interrupted play can have stopped a node whose service would start again with its machine.
- name: Remove the services of hosts that have left
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: service
  vars:
    services_state: absent
  when: inventory_hostname in scaling_step.left

- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  when:
    - services_hooks.is_unfinished | default(false)
    - preflight_look.running | length > 0 or inventory_hostname in scaling_step.left

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: confirm_hooks.yml

- name: Run each step
  ansible.builtin.include_tasks: step.yml
  when:
    - scaling_step.action != ''
    - not ansible_check_mode

- name: Finish the hooks of a host that was stopped when this run began
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  vars:
    services_turns_are_over: true
  when: services_hooks.is_unfinished | default(false)

- name: Remove the timers and the exporter of hosts that have left
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: remove_jobs
  when:
    - scaling_step.action == ''
    - preflight_plan.hosts[inventory_hostname].leaving
    - "'other-cluster' not in preflight_look.problems | map(attribute='code')" # their files have the same names in each cluster

# Its exporter, its timers, and what keeps the updates of the distribution away.
- name: Update the exporter and timers of the remaining nodes
  ansible.builtin.include_tasks: finish.yml
  vars:
    preflight_plan: "{{ scaling_step.after.hosts | list | eventstore.cluster.es_plan(hostvars) }}" # as site makes it, without the nodes that have left
  when:
    - scaling_step.action == ''
    - not preflight_plan.hosts[inventory_hostname].leaving
    - inventory_hostname not in scaling_step.outdated # their services would get the new version, outside any upgrade

- name: Wait until the nodes are in sync
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    preflight_plan: "{{ scaling_step.after }}"
    quorum_until: ready
    quorum_done: "a cluster of {{ preflight_plan.cluster_size }}"
    quorum_outcome: "{{ scaling_step.advice }}"
  when: scaling_step.action == '' # with --check, steps can be left

- name: Say what a dry run would do
  eventstore.cluster.es_report:
    outcome: ["{{ preflight_plan.cluster_name }}: would be a cluster of {{ preflight_plan.cluster_size }} after the steps above (check mode)"]
  when: ansible_check_mode and scaling_step.action != ''
  run_once: true
