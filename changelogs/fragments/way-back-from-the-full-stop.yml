# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    full_stop_upgrade - the commands that it prints to go back after a failure now work with the inventory of the upgrade. For this, ``start`` and ``site``
    accept ``upgrade_abandon``. The error is plain text, and its commands name the inventory.
  - >-
    site - with ``preflight_last_version``, a host that goes back to a version with managers loses the stopped service of the newer node. That service
    started at the next boot, and made a second ``full_stop_upgrade`` fail with ``no-quorum``.
