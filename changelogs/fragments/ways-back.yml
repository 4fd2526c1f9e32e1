# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A switchover is watched like a restart. The output and the report give the longest time without a leader, and each node that exited. If such a node does not
    come back, the former leader is not stopped. ``es_service`` returns these events in ``watched.switchover``.
  - With a warning, ``restore`` with ``preflight_last_version`` and ``rolling_upgrade`` with ``upgrade_abandon`` leave out the options and environment variables
    that only other versions have.
bugfixes:
  - A restore could not go back from 23.10 or later to 22.10 or earlier, and refused only after the cluster was stopped. The same held from 20.6 or later
    back to 5.x.
  - An upgrade failed if ``eventstore_environment`` had a variable that only the new version knows, such as ``EVENTSTORE_TELEMETRY_OPTOUT``.
  - A node that failed in an upgrade was rolled back to 21.10 or earlier under a leader that cannot replicate to it. It now stays stopped. ``status`` reports a
    running one as ``cannot-replicate``, and does not count it as in sync.
  - Nodes of 21.10 and 22.10 no longer show drift in ``QuorumSize``, ``PrepareAckCount`` and ``CommitAckCount``, which they compute.
