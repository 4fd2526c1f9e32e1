# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Internal - Plan and check the hop to the version in the inventory
    description:
      - Checks every host, asks every node for its version, and plans with P(eventstore.cluster.es_upgrade_plan#filter). Changes nothing.
      - Stores the planned hop in C(upgrade_hop), which is empty if all nodes already run the target version.
      - Import the playbook C(eventstore.cluster.rolling_upgrade) or C(eventstore.cluster.full_stop_upgrade) instead of using this role.
    options:
      upgrade_abandon:
        description: Set this to the target version of an unfinished rolling upgrade to roll its nodes back to the inventory's version.
        default: ""
        version_added: 2.3.0
      accept_loss:
        description: The codes of the findings whose loss of events you accept, in an upgrade from 5.x or earlier.
        type: list
        elements: str
        version_added: 2.10.0
      upgrade_accept:
        description: Set this to the target version to accept the upgrade's prerequisites and irreversible changes.
        default: ""
      upgrade_from:
        description: The version of stopped nodes, if it cannot be determined from their hosts or from a running node.
        default: ""
      upgrade_ignore_projections:
        description: The projections that may fault on the new version.
        type: list
        elements: str
        version_added: 2.7.0
      upgrade_shortest:
        description: Whether to take the route with the fewest upgrades, even if more of them stop all nodes.
        type: bool
        default: false
      upgrade_stop_all: &stop_all
        description: Whether this is a full stop upgrade. V(true) rejects an upgrade that could be a rolling one, and V(false) rejects one that could not.
        type: bool
        default: false
      stop_cluster: &stop_cluster
        description: Set this to the cluster name to confirm an upgrade that stops all nodes.
  stage:
    short_description: Internal - Unpack the version and write its staged files
    description: Does not affect running servers. Skips upgraded hosts.
  back:
    short_description: Internal - Start the servers that an interrupted upgrade left stopped
    description: Runs before any host is upgraded, because the cluster can lose no other node while these are down.
  turn:
    short_description: Internal - Upgrade one host
    description:
      - Restarts the services of the host on the new version, unless it is upgraded already or runs the leader now. If its nodes do not join the cluster,
        restores the previous version and fails.
      - Use it as the last role in a play with C(serial=1), because it ends the batch when it skips a host.
    options:
      upgrade_last_turn:
        description: Whether to upgrade the host even if it runs the leader.
        type: bool
        default: false
      break_lease:
        description: The owner of a stale restart lock to release, as shown in the error of a refused stop.
  stop:
    short_description: Internal - Stop all nodes that are not on the target version, the leader last
    description: Requires a healthy cluster, unless an interrupted run has already stopped some of its nodes.
    options:
      upgrade_stop_all: *stop_all
      stop_cluster: *stop_cluster
  start:
    short_description: Internal - Start one host on the target version, and then the others
    description: Switches the files of the remaining hosts and starts them. If a host fails, it stays stopped and no other one is started. The error then shows
      the state of each host and the next command.
    options:
      upgrade_stop_all: *stop_all
