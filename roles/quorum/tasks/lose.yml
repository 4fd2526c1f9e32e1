# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Query every node
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    await_election: true
  run_once: true

# es_service refuses only the stop that would cost the quorum, when other nodes are down already.
# This check counts all hosts of the play first, so that a refused play stops no node.
- name: Check that the cluster can lose these nodes
  eventstore.cluster.es_refuse:
    msg: >-
      {{ preflight_plan.cluster_name }} has quorum and can lose {{ ansible_facts.es_gossip.can_lose }} of its nodes in sync, but this play would
      stop {{ quorum_stopped | length }}: {{ quorum_stopped | map(attribute='name') | join(', ') }}. Nothing was stopped. Stop fewer hosts with --limit.
    remedies:
      - purpose: To stop them on purpose, type the cluster's name
        commands: [{again: true, variables: {stop_cluster: "{{ preflight_plan.cluster_name }}"}}]
  vars:
    quorum_stopped: "{{ ansible_facts.es_gossip.members | selectattr('in_sync') | selectattr('host', 'in', ansible_play_hosts_all) }}"
  when:
    - stop_cluster | default('') != preflight_plan.cluster_name
    - ansible_facts.es_gossip.has_quorum
    - quorum_stopped | length > ansible_facts.es_gossip.can_lose
  run_once: true
