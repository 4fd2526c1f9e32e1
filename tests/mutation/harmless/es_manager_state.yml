# SPDX-License-Identifier: GPL-3.0-or-later
---
An additional sync only takes longer:
  - "es_manager/state.State.save: reverses `durable=False`"
