# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - backup_verify, clone, drills - from 24.6 to 25.1, ``Db``, ``Index`` or ``Log`` in a JSON file of the host could lead the temporary node to those directories.
