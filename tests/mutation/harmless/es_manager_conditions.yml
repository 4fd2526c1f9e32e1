# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a configuration file there is no node to compare the recorded directory with:
  - "es_manager/conditions._explain_lost_data: always `config`"
Neither None nor an empty string equals a real path:
  - "es_manager/conditions._explain_lost_data: without `''`"
Without a configuration file, it only looks in vain for the notes beside that file:
  - "es_manager/conditions._explain_lost_data: without `config`"
  - "es_manager/conditions._explain_lost_data: without `config` (2)"
Without a note no loss is found, and the other checks can only refuse more starts, before anything is changed, which cannot lose data:
  - "es_manager/conditions._explain_lost_data: always `config and data.note_path(config).exists()`"
  - "es_manager/conditions._explain_lost_data: without `data.note_path(config).exists()`"
