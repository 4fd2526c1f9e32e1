# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Write and start the services of one machine
    description:
      - Writes the configuration files of the machine, all or none of them, and starts its services. That is the built-in manager, which starts the database
        nodes of its machine, or with O(eventstore.cluster.preflight#role:main:eventstore_cluster_mode=nodes) each database node.
      - Reads the plan of role P(eventstore.cluster.preflight#role).
    options:
      start_empty: &start_empty
        description: Names of machines, separated by commas, typed by an operator who knows that the data of their nodes are lost or no longer needed. These
          nodes start empty and copy everything from the others, which must have quorum. Without it, a node that had data is never started without them.
  write:
    short_description: Write the configuration without a start
    description: With O(services_suffix), writes next to the files in use, for an upgrade.
    options:
      services_suffix:
        description: A suffix for the names of the files.
        default: ""
  state:
    short_description: Start, stop or restart the services of one machine
    description: Writes no configuration. Refuses a stop or restart that would cost the cluster its quorum. A restart ends when the nodes are in sync again and
      have caught up.
    options:
      services_state:
        description: The wanted state, as for M(eventstore.cluster.es_service). V(started) does not restart a running service, even if a restart is pending.
        choices: [started, stopped, restarted]
        default: started
      services_only:
        description: Names of the services. By default all of the machine.
        type: list
        elements: str
      services_previous:
        description: The plan of the version that runs now, for an upgrade with O(services_state=restarted). Between the stop and the start, the files that the
          entry point C(write) put next to those in use replace them.
        type: dict
      services_revive:
        description: Whether to start the previous version again if the new one fails. Otherwise the service stays stopped with the new files.
        type: bool
        default: true
      services_writable:
        description: More directories that the services write to, for example while their data move.
        type: list
        elements: path
        default: []
      start_empty: *start_empty
      services_hold:
        description: The name of the operation for which the services are stopped. Their nodes then stay stopped, also over a boot, until this entry point
          starts them with the same name.
      release_hold:
        description: Names of machines, separated by commas, whose nodes start although a killed playbook still holds them.
      stop_cluster: &stop_cluster
        description: The name of the cluster, typed by the operator to stop its nodes even if that costs the quorum.
      break_lease: &break_lease
        description: The owner of a lease that a killed run left behind. The refusal of a stop names the owner.
      stop_wait: &stop_wait
        description: Seconds to wait for the lease, and for a cluster that is not ready for the stop yet. The default is 15.
        type: float
  remove:
    short_description: Remove the services, the configuration and the manager of one machine
    description: Stops the services first, and refuses if that would cost the cluster its quorum. Data stay.
    options:
      services_kept:
        description: Paths of configuration files that stay.
        type: list
        elements: str
        default: []
      stop_cluster: *stop_cluster
      break_lease: *break_lease
      stop_wait: *stop_wait
  data:
    short_description: Remove the data of one machine, only when asked
    description: Removes databases and indexes with M(eventstore.cluster.es_data), unless a machine of the play has failed before.
    options:
      database_remove_data:
        description: The name of the cluster, typed by the operator to remove the data. Without it they stay; another name is refused.
      services_check_data:
        description: Whether only to check that the data can be removed.
        type: bool
        default: false
