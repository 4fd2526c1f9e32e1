# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - site and the roles - if no node has data but the cluster has backups, they install everything, start no node, and print the ``restore`` command. Backups
    count in the repository, on the hosts, on the controller, and in the output of ``eventstore_backup_list``. They refuse if one of these cannot be read, or
    if ``eventstore_backup_receive`` is set without a list command. To start such a cluster empty, as after ``remove`` with its data, add
    ``-e new_cluster=NAME`` to ``site``. Remove that option from a script that rebuilds on two hosts, and do not wait for the nodes between ``site`` and ``restore``.
  - start - it no longer starts a cluster that has never run, because that would keep the default password and have no ACL. Run ``site`` instead.
  - definitions, restore, site and es_default_acl - an ACL that limits ``read``, ``write`` or ``delete`` takes ``write_metadata`` from everyone who is not in
    those lists, because it lets a user truncate any stream. If applications write metadata, list them under ``write_metadata``. Then run ``definitions``.
    Until then, ``status`` fails with ``open-metadata``.
  - status - it fails with ``replication-port-open`` while the replication port of 5.x or earlier admits anyone. Run ``site``, which restarts no node, or set
    ``eventstore_firewall_peers`` to ``[any]`` if another firewall closes the port.
  - status - it fails with ``open-projections`` for a cluster of 20.6 to 22.10 with TLS and projections, whose events anyone can read. No playbook brings a
    closed cluster into that state, by an option, an upgrade or a migration. Upgrade to 23.10, or set ``eventstore_accept_open_projections`` to ``true``.
minor_changes:
  - The variable ``eventstore_accept_open_projections`` permits projections on 20.6 to 22.10, and an upgrade through these versions, without opening the ACL.
bugfixes:
  - site - it no longer refuses the new cluster of a migration to 21.10 for its projections. Playbook ``migrate`` judges by the ACL of the old cluster.
