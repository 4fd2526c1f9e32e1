# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - upgrade_plan - for 5.x and earlier, it now reads the log of a follower and asks every node. It names the streams, subscription groups, projections and TCP
    clients that later versions treat differently, with the cure, and recommends ``migrate``. ``eventstore_report`` writes the full lists as HTML.
  - rolling_upgrade, full_stop_upgrade - a hop from 5.x or earlier makes the same checks. It refuses to begin if events would be lost, unless ``accept_loss``
    has the code of that finding.
bugfixes:
  - rolling_upgrade, full_stop_upgrade - an upgrade from a version before 3.9.3 could make a subscription group skip one event in silence. The run now names the
    group and the event.
  - upgrade_plan - the plan did not say that ``insecure`` ends users and ACLs, that old TCP clients cannot discover later versions, or that TCP needs a licence
    from 24.2 on. It wrongly said that 24.10 does not start with an index of 3.8 or older.
  - rolling_upgrade - the search of the log before a rollback now shows its progress.
