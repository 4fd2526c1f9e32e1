# SPDX-License-Identifier: GPL-3.0-or-later
---
# What runs tells where the cluster is, so that an interrupted play continues there.
- name: Collect the state of each host
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml

- name: Read the log of each node, on the way between a single node and a cluster
  eventstore.cluster.es_promotion:
    state: seen
  register: scaling_seen
  when:
    - preflight_plan.hosts[inventory_hostname].platform == 'linux'
    - preflight_plan.hosts[inventory_hostname].nodes | length == 1
    - preflight_plan.cluster_size == 1 or 1 in __scaling_sizes

- name: Query every node
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster | combine({'cluster_size': none}) }}" # the nodes run with another one
    await_election: true
  run_once: true

- name: Choose the next step
  ansible.builtin.set_fact:
    scaling_step: "{{ ansible_facts.es_gossip | eventstore.cluster.es_steps(preflight_plan, ansible_play_hosts_all, hostvars, lost=scaling_lost,
      stop_cluster=preflight_plan.cluster_name if ansible_check_mode else stop_cluster | default('')) }}"
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Show the next steps, or why the size of the cluster cannot change now
  eventstore.cluster.es_report:
    outcome: "{{ scaling_step.way }}"
    failure: "{{ scaling_step.problems | eventstore.cluster.es_problems }}"
  run_once: true
