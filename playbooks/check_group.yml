# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of the other playbooks, which take its plan. Ansible reports success for a play without hosts. This play has hosts if the inventory has any, so
# it can fail. The name of the group comes from the name of this play, because Ansible resolves "hosts" with extra variables only.
# It connects to machines only if some are declared lost (-e lost=<hosts>), or if the playbook needs all of them.
- name: Check the plan of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ eventstore_inventory_group | default('eventstore') }},all,localhost"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: false
  vars:
    check_plan: true
    check_group: "{{ ansible_play_name.split() | last }}"
    check_problems: "{{ groups | eventstore.cluster.es_group_problems(check_group, ansible_play_hosts_all) }}"
    check_lost: "{{ [lost | default('', true)] | flatten | join(',') | split(',') | map('trim') | select | list }}"
    check_needs_all: "{{ check_playbook | default('') in ['restore', 'scale', 'replace', 'promote'] }}"
  tasks:
    - name: Plan the cluster
      ansible.builtin.set_fact:
        preflight_plan: "{{ {'problems': check_problems} if check_problems else groups[check_group] | eventstore.cluster.es_plan(hostvars)
          | eventstore.cluster.es_plan_for(check_playbook | default(''), ansible_play_hosts_all, check_lost) }}"
      when: check_plan or check_problems | length > 0
      run_once: true
      no_log: true # the plan holds every option, secret ones too
      tags: always

    - name: Go on if the plan has no problem
      ansible.builtin.meta: end_play
      when: not (check_plan or check_problems | length > 0)
        or (preflight_plan.problems | length == 0 and check_lost | length == 0 and not check_needs_all | bool)
      tags: always

    - name: Find out which machines are lost
      when: preflight_plan.problems | length == 0
      tags: always
      vars:
        check_machine: "{{ preflight_plan.hosts[inventory_hostname] }}"
        # The plan has no node of a machine that leaves. It counts as having one, as that directory stays.
        check_config: "{{ check_machine.nodes | map(attribute='config') | first | default(check_machine.config_dir) }}"
      block:
        - name: Ask whether each machine answers, and has a node
          eventstore.cluster.es_probe:
            config: "{{ check_config }}"
            directory: "{{ check_machine.config_dir }}"
          when:
            - inventory_hostname in preflight_plan.hosts
            - inventory_hostname in check_lost or (check_needs_all | bool and check_machine.platform == 'linux')
          register: check_probe
          diff: false

        - name: Ask whether the nodes of lost machines run
          eventstore.cluster.es_gossip_facts:
            cluster: "{{ preflight_plan.cluster }}"
          register: check_gossip
          when: check_lost | length > 0
          failed_when: false # the playbook asks again, and reports why it cannot
          run_once: true

        - name: Leave out the lost machines
          ansible.builtin.set_fact:
            preflight_plan: "{{ preflight_plan | eventstore.cluster.es_lost(hostvars, check_playbook | default(''),
              check_gossip.ansible_facts.es_gossip.members | default([]), ansible_play_hosts_all) }}"
          run_once: true
          no_log: true # the plan holds every option, secret ones too

    - name: Refuse a plan with problems
      eventstore.cluster.es_refuse:
        problems: "{{ preflight_plan.problems }}"
      when: preflight_plan.problems | length > 0
      run_once: true
      tags: always
