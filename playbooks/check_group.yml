# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of the other playbooks, which take its plan. Ansible reports success for a play without hosts. This play has hosts if the inventory has any, so
# it can fail. The name of the group comes from the name of this play, because Ansible resolves "hosts" with extra variables only.
# It connects to machines only if some are declared lost (-e lost=<hosts>), or if the playbook needs all of them.
# check_probes_later: unless hosts are declared lost, the playbook finds out by itself whether all answer.
- name: Check the plan of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ (eventstore_inventory_group | default('eventstore') ~ ',all,localhost') | eventstore.cluster.es_hosts({}) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    check_plan: true
    check_probes_later: false
  tags: always
  tasks:
    - name: Check the options and plan the cluster
      eventstore.cluster.es_step:
        run: planning.begin
        playbook: "{{ check_playbook | default('') }}"
        group: "{{ ansible_play_name.split() | last }}"
        plans: "{{ check_plan }}"
        probes_later: "{{ check_probes_later }}"
        lost: "{{ check_lost | default(omit) }}"
      register: check_begun
      run_once: true

    - name: Store the plan
      ansible.builtin.set_fact: &store
        preflight_plan: "{{ lookup('eventstore.cluster.es_planned') }}"
      when: check_plan
      run_once: true
      no_log: true # the plan holds every option, secret ones too

    - name: Continue unless hosts must be asked first
      ansible.builtin.meta: end_play
      when: not (check_begun.probed or check_begun.lost)

    - name: Check that each host is reachable and has a node
      eventstore.cluster.es_step: {run: lost_hosts.probe}
      when: inventory_hostname in check_begun.probed
      become: false # only here: the next step may need root, to read the CA that the hosts keep
      diff: false

    - name: Find out which hosts are lost
      eventstore.cluster.es_step:
        run: lost_hosts.leave_out
        playbook: "{{ check_playbook | default('') }}"
        declared: "{{ check_begun.lost }}"
      run_once: true

    - name: Leave out the lost hosts
      ansible.builtin.set_fact: *store
      when: check_begun.lost | length > 0
      run_once: true
      no_log: true
