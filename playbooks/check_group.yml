# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of the other playbooks, which take its plan. Ansible reports success for a play without hosts. This play has hosts if the inventory has any, so
# it can fail. The name of the group comes from the name of this play, because Ansible resolves "hosts" with extra variables only. Connects to no machine.
- name: Check the plan of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ eventstore_inventory_group | default('eventstore') }},all,localhost"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: false
  vars:
    check_plan: true
    check_group: "{{ ansible_play_name.split() | last }}"
    check_problems: "{{ groups | eventstore.cluster.es_group_problems(check_group, ansible_play_hosts_all) }}"
  tasks:
    - name: Plan the cluster
      ansible.builtin.set_fact:
        preflight_plan: "{{ {'problems': check_problems} if check_problems else groups[check_group] | eventstore.cluster.es_plan(hostvars)
          | eventstore.cluster.es_plan_for(check_playbook | default(''), ansible_play_hosts_all) }}"
      when: check_plan or check_problems | length > 0
      run_once: true
      no_log: true # the plan holds every option, secret ones too
      tags: always

    - name: Go on if the plan has no problem
      ansible.builtin.meta: end_play
      when: not (check_plan or check_problems | length > 0) or preflight_plan.problems | length == 0
      tags: always

    - name: Refuse a plan with problems
      ansible.builtin.fail:
        msg: "{{ preflight_plan.problems | eventstore.cluster.es_problems }}"
      run_once: true
      tags: always
