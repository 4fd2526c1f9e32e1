# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/logs._describe_service: skips `host.prefetch(*(script.run(*words) for words in commands))`"
