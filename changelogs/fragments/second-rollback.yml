# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - rolling_upgrade - a rollback now removes the copy from which it has restored a configuration file, such as
    ``database.yaml.24.10.4``. If ``site`` then changed the file, and a second upgrade left it unchanged and failed too,
    the node was started with the outdated copy. The porting guide says what to do with existing copies.
