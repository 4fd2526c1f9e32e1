# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scavenge: a dry run of each node, before a backup that can take hours.
- name: Ask which node is scavenged first
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  when: not ansible_check_mode
  run_once: true

- name: Check that the nodes of this host can be scavenged
  eventstore.cluster.es_scavenge:
    name: "{{ inventory_hostname }}/{{ item }}"
    data: "{{ __scavenge_options.Db }}"
    index: "{{ __scavenge_options.Index | default(omit, true) }}"
    # The first node writes a new scavenge point, which can end this danger for the others.
    discard_undeleted: "{{ lookup('eventstore.cluster.es_option', 'scavenge_discard_undeleted') or inventory_hostname != __scavenge_first }}"
    verify: false # a corrupt node is only skipped
    every: "{{ lookup('eventstore.cluster.es_option', 'scavenge_every') | default(omit, true) }}"
    user: "{{ eventstore_admin_user | default(omit) }}"
    password: "{{ eventstore_admin_password | default(omit) }}"
    cluster: "{{ preflight_plan.cluster }}"
  vars:
    __scavenge_options: "{{ (preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', item) | first).options }}"
    __scavenge_first: "{{ (ansible_play_hosts | reject('eq', (ansible_facts.es_gossip.master or {}).host | default('')) | list + ansible_play_hosts)[0] }}"
  loop: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
  when: not ansible_check_mode
  check_mode: true
  changed_when: false
