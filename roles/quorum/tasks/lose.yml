# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Query every node
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  run_once: true

- name: Check that the cluster can lose these nodes
  eventstore.cluster.es_step: {run: spare.require}
  run_once: true
