# SPDX-License-Identifier: GPL-3.0-or-later
---
It only prints the reasons of the choice once more with -v:
  - "filter/es_backup_node.es_backup_node: without `tried is not None`"
