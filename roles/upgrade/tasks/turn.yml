# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role.
- name: Finish the hooks of an earlier run, unless that is done
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: resume_hooks.yml
  when: services_hooks is undefined and upgrade_abandon is falsy

- name: Skip this host if it has nothing to upgrade
  ansible.builtin.meta: end_batch
  when: ansible_check_mode or not __upgrade_waits

- name: Ask which node is leader now
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
    await_logs: false # the stop judges them
  when: not upgrade_last_turn

- name: Skip this host if it runs the leader
  ansible.builtin.meta: end_batch
  when: not upgrade_last_turn and __upgrade_is_master

- name: Upgrade this host
  ansible.builtin.import_tasks: restart.yml

- name: Record that this host is done
  ansible.builtin.set_fact:
    upgrade_done: true
  when: not upgrade_turn.paused | default(false)
