# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Configure and start the services of one host
    description:
      - Writes either all of the host's configuration files or none, and starts its services. The service is the built-in manager, which starts the host's
        nodes. With O(eventstore.cluster.preflight#role:main:eventstore_cluster_mode=nodes), each node has its own service.
      - Reads the plan of the role P(eventstore.cluster.preflight#role).
      - Run it after the roles P(eventstore.cluster.preflight#role), P(eventstore.cluster.distribution#role) and, with TLS,
        P(eventstore.cluster.certificates#role). Task files that are not listed as entry points are internal.
    options:
      start_empty: &start_empty
        description: Comma-separated hosts whose nodes should start empty and replicate from the other nodes, which must have quorum. Use it if their data is
          lost or no longer needed. Without this option, a node does not start if its data is missing.
  write:
    short_description: Write the configuration without starting anything
    description: With O(services_suffix), writes next to the files in use, for an upgrade.
    options:
      services_suffix:
        description: Suffix to append to the file names.
        default: ""
  state:
    short_description: Start, stop or restart the services of one host
    description: Does not write any configuration, and leaves an installed unit as it is, unless the C(write) entry point has replaced the configuration earlier
      in the run. A restart also applies C(eventstore_environment), but no other version.
      Refuses a stop or restart that would break quorum. A restart finishes when the nodes are in sync and have caught up.
    options:
      services_state: &state
        description: The desired state, as for M(eventstore.cluster.es_service). V(started) does not restart a running service, even if a restart is pending.
        choices: [started, stopped, restarted]
        default: started
      services_only:
        description: Names of the services to act on. Defaults to all services on the host.
        type: list
        elements: str
      services_previous:
        description: The plan of the running version, for an upgrade with O(services_state=restarted). The files staged by the C(write) entry point replace the
          current ones while the service is stopped.
        type: dict
      services_revive:
        description: Whether to start the previous version again if the new one fails. Otherwise the service stays stopped with the new files.
        type: bool
        default: true
      services_writable:
        description: Additional directories that the services may write to, for example while their data is being moved.
        type: list
        elements: path
        default: []
      start_empty: *start_empty
      services_hold:
        description: Name of the operation that is stopping the services. Their nodes stay down, even after a reboot, until this entry point starts them with
          the same name.
      release_hold:
        description: Comma-separated hosts whose nodes should start even though an interrupted playbook still holds them.
      stop_cluster: &stop_cluster
        description: Set this to the cluster name to stop nodes even if that breaks quorum.
      break_lease: &break_lease
        description: The owner of a stale restart lock to release, as shown in the error of a refused stop.
      stop_wait: &stop_wait
        description: Seconds to wait for the restart lock, and for the cluster to be ready for the stop. The default is 15.
        type: raw
  turn:
    short_description: Start, stop or restart the services of one host, between the hooks
    description: Runs the hooks and the canary of C(eventstore_turn) around the work. Use it in a play with C(serial=1), after the role
      P(eventstore.cluster.preflight#role).
    options:
      services_state: *state
      stop_cluster: *stop_cluster
  patch:
    short_description: Install the updates of one host while its services are stopped
    description: Reboots the host if necessary. Use it in a play with C(serial=1), after the role P(eventstore.cluster.preflight#role). Of the hooks of
      C(eventstore_turn), it runs only C(patch).
    options:
      stop_cluster: *stop_cluster
  remove:
    short_description: Remove the services, the configuration and the manager of one host
    description: Stops the services first, unless that would break quorum, in which case it fails. The data is kept.
    options:
      services_kept:
        description: Paths of configuration files to keep.
        type: list
        elements: str
        default: []
      stop_cluster: *stop_cluster
      break_lease: *break_lease
      stop_wait: *stop_wait
  data:
    short_description: Delete a host's data, if confirmed
    description: Deletes databases and indexes, unless a host in the play has already failed.
    options:
      database_remove_data:
        description: Set this to the cluster name to delete the data. If it is not set, the data is kept. Any other name is an error.
      services_check_data:
        description: Whether only to check that the data can be removed.
        type: bool
        default: false
