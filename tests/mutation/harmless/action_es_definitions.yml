# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a password the login is refused, or not needed, whether that is None or empty:
  - "action/es_definitions.ActionModule.work: without `''`"
