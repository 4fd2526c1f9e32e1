# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of the other playbooks, which take its plan. Ansible reports success for a play without hosts. This play has hosts if the inventory has any, so
# it can fail. The name of the group comes from the name of this play, because Ansible resolves "hosts" with extra variables only.
# It connects to machines only if some are declared lost (-e lost=<hosts>), or if the playbook needs all of them.
# check_probes_later: unless hosts are declared lost, the playbook finds out by itself whether all answer.
- name: Check the plan of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ eventstore_inventory_group | default('eventstore') }},all,localhost"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: false
  vars:
    check_plan: true
    check_group: "{{ ansible_play_name.split() | last }}"
    check_command: "{{ lookup('eventstore.cluster.es_command', check_playbook | default('')) }}"
    check_problems: "{{ groups | eventstore.cluster.es_group_problems(check_group, ansible_play_hosts_all) or check_command.problems }}"
    check_lost: "{{ check_command.lost }}"
  tasks:
    - name: Plan the cluster
      ansible.builtin.set_fact:
        preflight_plan: "{{ {'problems': check_problems} if check_problems else groups[check_group] | eventstore.cluster.es_plan(hostvars)
          | eventstore.cluster.es_plan_for(check_playbook | default(''), ansible_play_hosts_all, check_lost, upgrade_abandon | default(''),
          preflight_last_version | default('')) }}"
      when: check_plan or check_problems | length > 0
      run_once: true
      no_log: true # the plan holds every option, secret ones too
      tags: always

    - name: Continue if the options and the inventory are valid
      ansible.builtin.meta: end_play
      when: not (check_plan or check_problems | length > 0)
        or (preflight_plan.problems | length == 0 and check_lost | length == 0 and (check_probes_later | default(false) or not check_command.needs_all))
      tags: always

    - name: Find out which hosts are lost
      when: preflight_plan.problems | length == 0
      tags: always
      vars:
        check_machine: "{{ preflight_plan.hosts[inventory_hostname] }}"
        # The plan has no node of a machine that leaves. It counts as having one, as that directory stays.
        check_config: "{{ check_machine.nodes | map(attribute='config') | first | default(check_machine.config_dir) }}"
      block:
        - name: Check that each host is reachable and has a node
          eventstore.cluster.es_probe:
            config: "{{ check_config }}"
            directory: "{{ check_machine.config_dir }}"
          when:
            - inventory_hostname in preflight_plan.hosts
            - inventory_hostname in check_lost or (check_command.needs_all and check_machine.platform == 'linux')
          register: check_probe
          diff: false

        - name: Continue if all hosts answer
          ansible.builtin.meta: end_play
          when:
            - check_lost | length == 0
            - ansible_play_hosts | map('extract', hostvars, 'check_probe') | map(attribute='silent', default='') | select | list | length == 0

        - name: Check for running nodes on lost hosts
          eventstore.cluster.es_gossip_facts:
            cluster: "{{ preflight_plan.cluster }}"
          register: check_gossip
          # The nodes list a dead host as alive for some seconds.
          until: check_gossip.attempts | default(0) >= 10 or not (preflight_plan | eventstore.cluster.es_lost(hostvars, check_playbook | default(''),
            check_gossip.ansible_facts.es_gossip.members | default([]), ansible_play_hosts_all, declared=check_lost)).may_pass | default(false)
          retries: 11
          delay: 2
          when: check_lost | length > 0
          failed_when: false # the playbook asks again, and reports why it cannot
          run_once: true

        - name: Leave out the lost hosts
          ansible.builtin.set_fact:
            preflight_plan: "{{ preflight_plan | eventstore.cluster.es_lost(hostvars, check_playbook | default(''),
              check_gossip.ansible_facts.es_gossip.members | default([]), ansible_play_hosts_all, declared=check_lost) }}"
          run_once: true
          no_log: true # the plan holds every option, secret ones too

    - name: Report the problems
      eventstore.cluster.es_refuse:
        problems: "{{ preflight_plan.problems }}"
      when: preflight_plan.problems | length > 0
      run_once: true
      tags: always
