# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of the hosts again
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml

- name: Query every node again
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  run_once: true

- name: Check that the upgrade can continue
  eventstore.cluster.es_step: {run: upgrade.refuse}
  run_once: true
