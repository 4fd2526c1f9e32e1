# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - clone - with ``restore_until``, the trial start lacked licence and encryption settings from environment variables.
  - clone - temporary backups stayed on the controller if ``eventstore_backup_fetch`` began with ``~``.
  - adopt - a leading ``~`` in ``adopt_inventory`` now means the home directory.
