# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Check that the cluster has quorum
    description: Asks every manager and node of the plan, by address, from the controller. Fails if they do not agree on a cluster with quorum, and then names
      the nodes, the reasons and the remedies.
    options:
      quorum_until:
        description: The condition to wait for. V(quorum) requires one leader on which all agree, and a majority of the nodes in sync. V(healthy) also requires
          that every planned server answers without problems. V(steady) also requires O(quorum_settle) seconds in which there is no election and no node starts
          or exits.
        choices: [quorum, healthy, steady]
        default: quorum
      quorum_timeout:
        description: Seconds to wait. After a change, nodes can disagree for up to 15 s.
        type: int
        default: 60
      quorum_settle:
        description: Seconds for which the condition must hold without interruption.
        type: int
        default: 1
      quorum_done:
        description: What the play has done, such as V(deployed). With it, the role lists the machines on which the play succeeded or failed.
        default: ""
      quorum_version:
        description: Whether to fail if a node does not run C(eventstore_version).
        type: bool
        default: false
  spare:
    short_description: Check that the cluster can lose the nodes of the play
    description: Asks the cluster before any node is stopped. Does nothing without quorum, because M(eventstore.cluster.es_service) then refuses each stop.
    options:
      stop_cluster:
        description: The name of the cluster, typed by the operator to stop nodes even if that costs the quorum.
