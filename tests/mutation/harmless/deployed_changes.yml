# SPDX-License-Identifier: GPL-3.0-or-later
---
Directories and options are None only for a server with unknown options, which is not compared:
  - "deployed/changes._compare_server: without `''` (2)"
  - "deployed/changes._compare_server: without `''` (4)"
  - "deployed/changes._compare_shared_options: without `{}`"
Unknown options are None, which the loop skips:
  - "deployed/changes.list_undeployed_options: without `not node['unknown']`"
