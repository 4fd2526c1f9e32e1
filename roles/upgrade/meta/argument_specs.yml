# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Plan and check the hop to the version of the inventory
    description:
      - Checks every machine, asks every node for its version, and plans with P(eventstore.cluster.es_upgrade_plan#filter). Changes nothing.
      - Sets C(upgrade_hop), the hop, which is empty if all nodes run the version.
    options:
      upgrade_abandon:
        description: The version of a half-done rolling upgrade, typed by the operator. Its nodes go back to the version of the inventory.
        default: ""
        version_added: 2.3.0
      upgrade_accept:
        description: The target version, typed by the operator to confirm the prerequisites and the irreversible changes of the hop.
        default: ""
      upgrade_from:
        description: The version of stopped nodes, if neither their machine nor a running node shows it.
        default: ""
      upgrade_shortest:
        description: Whether to take the route with the fewest hops, even if more of them stop all nodes.
        type: bool
        default: false
      upgrade_stop_all: &stop_all
        description: Whether the play stops all nodes. V(true) refuses a hop that allows a rolling upgrade, V(false) one that does not.
        type: bool
        default: false
      stop_cluster: &stop_cluster
        description: The name of the cluster, typed by the operator for a hop that stops all nodes.
  stage:
    short_description: Unpack the version and write its staged files
    description: Does not affect running servers. Skips upgraded machines.
  back:
    short_description: Start the servers that an interrupted upgrade left stopped
    description: Runs before any machine is upgraded, because the cluster can lose no other node while these are down.
  turn:
    short_description: Upgrade one machine
    description:
      - Restarts the services of the machine in the new version, unless it is upgraded already or runs the leader now. If its nodes do not join the cluster,
        restores the previous version and fails.
      - For a play with C(serial) 1, as its last role, because it ends the batch of a machine that it skips.
    options:
      upgrade_last_turn:
        description: Whether to upgrade the machine also if it runs the leader.
        type: bool
        default: false
      break_lease:
        description: The owner of a lease to release. The refusal of a stop names the owner.
  stop:
    short_description: Stop all nodes that do not run the version, the leader's machine last
    description: Requires a healthy cluster, unless an interrupted run has already stopped some of its nodes.
    options:
      upgrade_stop_all: *stop_all
      stop_cluster: *stop_cluster
  start:
    short_description: Start all machines on the version, the first one alone
    description: Switches the files of the remaining machines and starts them. If a machine fails, it stays stopped and no other one is started. The error then
      shows the state of each machine and the next command.
    options:
      upgrade_stop_all: *stop_all
