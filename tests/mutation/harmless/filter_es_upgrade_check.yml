# SPDX-License-Identifier: GPL-3.0-or-later
---
Of these variables, list_typed reads only the options:
  - "filter/es_upgrade_check.es_upgrade_check: always `name in NAMES`"
