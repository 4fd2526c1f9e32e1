# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Check that the cluster has quorum
    description: Queries every manager and node by address, from the controller. Fails unless they agree that the cluster has quorum, and then lists the
      affected nodes, the causes and the fixes.
    options:
      quorum_until:
        description: The condition to wait for. V(quorum) requires one leader on which all agree, and a majority of the nodes in sync. V(healthy) also requires
          that every planned server answers without problems. V(steady) also requires O(quorum_settle) seconds in which there is no election and no node starts
          or exits. V(ready) is internal to the playbooks.
        choices: [quorum, healthy, steady, ready]
        default: quorum
      quorum_timeout:
        description: Seconds to wait. After a change, nodes can disagree for up to 15 s.
        type: int
        default: 60
      quorum_settle:
        description: Seconds for which the condition must hold without interruption. With the default, a C(site) that changed nothing does not wait.
        type: int
        default: 1
      quorum_done:
        description: A word for what the play did, such as V(deployed). If set, the role lists the hosts on which the play succeeded or failed.
        default: ""
      quorum_version:
        description: Whether to fail if a node does not run C(eventstore_version).
        type: bool
        default: false
  spare:
    short_description: Check that the cluster can spare the play's nodes
    description: Queries the cluster before any node is stopped. Does nothing if there is no quorum, because M(eventstore.cluster.es_service) then refuses every
      stop.
    options:
      stop_cluster:
        description: Set this to the cluster name to stop nodes even if that breaks quorum.
