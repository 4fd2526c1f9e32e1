# SPDX-License-Identifier: GPL-3.0-or-later
---
The imports only take longer:
  - "modules/es_machine.main: skips `compile_once()`"
