# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of a rolling upgrade, after the checks of the machines.
- name: Plan the upgrade
  ansible.builtin.import_tasks: hop.yml

- name: Check the hooks before the first stop
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: check_hooks.yml
  vars:
    services_has_turn: "{{ inventory_hostname in __upgrade_status.upgrading | difference(__upgrade_status.stopped) }}" # back.yml runs no hooks
    services_may_pause: "{{ __upgrade_pause }}"

- name: Install the new version next to the old one
  ansible.builtin.import_tasks: stage.yml

- name: Find the leader and record the running projections
  ansible.builtin.import_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    # The plan has accepted a cluster without quorum only if the upgrade is its cure: old nodes that no longer replicate.
    quorum_until: "{{ 'quorum' if upgrade_hop | length > 0 and __upgrade_status.stopped | length == 0 and ansible_facts.es_gossip.has_quorum else 'none' }}"
    quorum_settle: 0
    quorum_show: false

# The leader's turn is checked too, but comes last. A run that finds stopped machines has to start them in any case.
- name: Check that no subscription would skip events
  eventstore.cluster.es_backlogs:
    cluster: "{{ upgrade_previous.cluster }}"
    stopping: "{{ __upgrade_left }}"
    wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else omit }}"
  when: upgrade_hop | length > 0 and __upgrade_left | length > 0 and __upgrade_status.stopped | length == 0
  run_once: true

- name: End the play if all hosts run, and no hooks are unfinished
  ansible.builtin.meta: end_play
  when:
    - __upgrade_status.stopped | length == 0 and __upgrade_status.problems | length == 0
    - ansible_play_hosts | map('extract', hostvars) | map(attribute='services_hooks.is_unfinished', default=false) is not any

# An interrupted run may have left a machine stopped: until it runs, no other node can be stopped.
- name: Start stopped hosts
  ansible.builtin.import_tasks: back.yml

# A node that is unhealthy on the new version must not block the way back.
- name: Wait until the nodes are in sync, before hooks return a host to service
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end.yml
  vars:
    quorum_until: ready
    quorum_show: false
  when:
    - upgrade_abandon is falsy and __upgrade_status.stopped | length == 0 # otherwise back.yml has waited
    - not (upgrade_hop | length > 0 and ansible_facts.es_gossip.is_stalled | default(false)) # old nodes no longer replicate, which only the next turn cures
    - ansible_play_hosts | map('extract', hostvars) | map(attribute='services_hooks.is_unfinished', default=false) is any

# A smoke test that fails on the new version must not block the way back.
- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  when:
    - services_hooks.is_unfinished | default(false)
    - not (upgrade_abandon is truthy and inventory_hostname in __upgrade_left)

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: confirm_hooks.yml
