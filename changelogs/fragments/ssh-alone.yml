# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - All playbooks, and the modules that ask nodes, work if the controller reaches the machines by ssh only. A machine of the cluster then sends the requests.
    ``eventstore_query_from`` forces either way.
  - A new cluster is deployed from host names alone. Where the address of a machine is ambiguous, the error lists its addresses.
  - Tables leave out the domain that all machines share.
  - es_servers - new option ``search``, and new return value ``elsewhere``.
  - "``examples/production`` is a sample inventory with host names, ``group_vars``, a vault, a projection and a jump host."
bugfixes:
  - status, es_gossip_facts - said ``no-quorum`` when no node could be reached. The problem is ``quorum-unknown`` now, with the reason, and ``has_quorum`` stays
    false. Check mode no longer takes silence for "no server runs yet".
  - status - waited without a limit for a machine that hangs. It names the machines that it could not look at (``not-looked-at``), and its last line lists only
    the problems that make it fail.
  - status - named ``ExtIp`` and ``ExtHttpPort`` for any version when no node answered.
  - adopt - wrote an empty inventory and succeeded when Ansible connected by a name or a public address, or the node listened on 0.0.0.0. It finds the node, and
    fails if there is none.
  - es_service - skipped the hand-over without a warning if the cluster was not ready for the stop at first. It waits now, and warns only of a stop that takes
    place.
  - restore, clone, stop - the leader no longer hands over to nodes that are being stopped, which took up to 90 s.
  - "``module_defaults`` reach the modules that the roles run again."
