# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.include_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Start stopped services, and find pending restarts
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: service
  vars:
    services_redefine: [environment]

- name: Ask which node is leader
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
    await_logs: false # the stop judges them
  run_once: true

- name: Check that the restarts can be done one host at a time
  eventstore.cluster.es_refuse:
    msg: "{{ __rolling_plan.refusal }}"
  when: __rolling_plan.refusal != ''
  run_once: true

- name: Check the hooks before the first stop
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: check_hooks.yml
  vars:
    services_has_turn: "{{ __rolling_wanted | length > 0 }}"

- name: Wait until the nodes are in sync, before hooks return a host to service
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end.yml
  vars:
    quorum_until: ready
    quorum_show: false
  when: ansible_play_hosts | map('extract', hostvars) | map(attribute='services_hooks.is_unfinished', default=false) is any

- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_all_hooks.yml
  when: ansible_play_hosts | map('extract', hostvars) | map(attribute='services_hooks.is_unfinished', default=false) is any

- name: Check the subscriptions before the first stop
  ansible.builtin.import_role:
    name: eventstore.cluster.quorum
    tasks_from: backlogs
  vars:
    quorum_stopping: "{{ __rolling_plan.wanted | dict2items | selectattr('value') | map(attribute='key') }}"
