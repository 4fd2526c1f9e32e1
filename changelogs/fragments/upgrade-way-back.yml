# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - rolling_upgrade - a node can go back from 26.1 to 26.0 or 25.1, with ``upgrade_abandon`` and after a failed start. It renames ``kurrent.ddb``, which 26.1
    has migrated, to ``kurrent.ddb~``, and rebuilds its secondary indexes. Its schema registry may be empty afterwards.
  - rolling_upgrade - a paused upgrade prints a way out also without quorum, after ``replace``, with a newer patch release in the inventory, and if the
    inventory sets ``upgrade_pause``.
  - rolling_upgrade - a failed check of projections is repeated by the next run also after a pause of more than a week.
  - restore - with ``preflight_last_version``, a host that changes its version gets the configuration of that version, and the software if it lacks it. The dry
    run works while the other version still runs, and the printed way back from an upgrade begins with it.
  - restore - the commands that undo a restore, or that get later events, name the version that these data need.
  - Printed commands work for values with quotes, backslashes or braces, and for projections whose names contain commas.
