# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_distribution - if ``config_dir`` was writable by another group and closed to other users, as with mode 0770, the
    service account could write to it until the next run. The first run now removes that permission.
