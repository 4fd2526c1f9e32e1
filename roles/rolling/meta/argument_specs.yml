# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Restart one machine in a rolling restart
    description:
      - Restarts the services for which the entry point C(check) found a pending restart, unless the machine runs the leader now. The machine of the leader is
        restarted with O(rolling_last_turn=true).
      - Run the role in a play with C(serial=1). The quorum does not depend on that, because M(eventstore.cluster.es_service) refuses each stop that would cost
        it.
    options:
      rolling_all: &all
        description: The name of the cluster, typed by the operator to restart all services, whether a restart is pending or not.
        default: ""
      rolling_last_turn: &last_turn
        description: Whether to restart the machine also if it runs the leader.
        type: bool
        default: false
      break_lease:
        description: The owner of a lease to release. The refusal of a stop names the owner.
  check:
    short_description: Start stopped services, and find pending restarts
    description: Fails if a changed option requires a stop of all nodes.
    options:
      rolling_all: *all
  patch:
    short_description: Update one machine in a rolling update
    description: Stops the services, installs the updates of the distribution or runs your own tasks, reboots the machine if necessary, starts the services, and
      waits until all nodes are in sync. The machine of the leader is updated with O(rolling_last_turn=true).
    options:
      rolling_patch:
        description: Whether the machine has updates, or must reboot.
        type: bool
        default: true
      rolling_last_turn: *last_turn
