# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a configuration file there is no node to compare the recorded directory with:
  - "es_manager/conditions._explain_lost_data: always `config`"
Neither None nor an empty string equals a real path:
  - "es_manager/conditions._explain_lost_data: without `''`"
Without a configuration file, it only looks in vain for the notes beside that file:
  - "es_manager/conditions._explain_lost_data: without `config`"
  - "es_manager/conditions._explain_lost_data: without `config` (2)"
