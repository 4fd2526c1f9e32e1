# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore, clone - ``backup_name=latest`` is refused, with both names, if the newest backup is encrypted and may be that of a new, empty cluster.
