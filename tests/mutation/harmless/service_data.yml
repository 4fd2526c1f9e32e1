# SPDX-License-Identifier: GPL-3.0-or-later
---
A configuration that is missing cannot be read, which also gives None:
  - "service/data.require_own: always `os.path.exists(config)`"
