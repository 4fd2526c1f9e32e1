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
      {{ preflight_plan.cluster_name }} has {{ 'quorum' if ansible_facts.es_gossip.has_quorum else 'a leader' }} and can lose {{ quorum_spare }} of its nodes
      {{ 'in sync' if ansible_facts.es_gossip.has_quorum else 'although their logs stand still' }}, but this play would
      stop {{ quorum_stopped | length }}: {{ quorum_stopped | map(attribute='name') | join(', ') }}. Nothing was stopped. Stop fewer hosts with --limit.
    remedies:
      - purpose: To stop them on purpose, type the cluster's name
        commands: [{again: true, variables: {stop_cluster: "{{ preflight_plan.cluster_name }}"}}]
  vars:
    # Logs that stand still may move again at any moment, so their nodes count if nothing else is missing.
    quorum_counted: "{{ ansible_facts.es_gossip.members | selectattr('in_sync') if ansible_facts.es_gossip.has_quorum
      else ansible_facts.es_gossip.members | selectattr('answers') | selectattr('state', 'in', ['Leader', 'Follower', 'Master', 'Slave']) }}"
    quorum_spare: "{{ ansible_facts.es_gossip.can_lose if ansible_facts.es_gossip.has_quorum
      else quorum_counted | length - ansible_facts.es_gossip.quorum_size }}"
    quorum_stopped: "{{ quorum_counted | selectattr('host', 'in', ansible_play_hosts_all) }}"
  when:
    - stop_cluster | default('') != preflight_plan.cluster_name
    - ansible_facts.es_gossip.has_quorum or ansible_facts.es_gossip.is_stalled
    - quorum_stopped | length > quorum_spare | int
  run_once: true
