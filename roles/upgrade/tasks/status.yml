# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of the hosts again if the upgrade cannot continue
  ansible.builtin.include_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml
  when: __upgrade_status.problems | length > 0

- name: Query every node again if the upgrade cannot continue
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  when: __upgrade_status.problems | length > 0
  run_once: true

- name: Check that the upgrade can continue
  eventstore.cluster.es_refuse:
    msg: "{{ (__upgrade_status.problems + __upgrade_status.lines) | join('\n') }}"
  when: __upgrade_status.problems | length > 0
  run_once: true
