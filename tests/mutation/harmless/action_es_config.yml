# SPDX-License-Identifier: GPL-3.0-or-later
---
Reading ahead only saves round trips; a file that was not read ahead is read when it is needed:
  - "action/es_config.ActionModule.on_windows: without `file.get('options')`"
  - "action/es_config.ActionModule.on_windows: skips `files.prefetch(host, [*(file['path'] for file in given), *(str(path...`"
  - "action/es_config.ActionModule.on_windows: never `path`"
  - "action/es_config.ActionModule.on_windows: always `path`"
