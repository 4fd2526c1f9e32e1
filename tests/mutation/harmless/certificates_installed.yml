# SPDX-License-Identifier: GPL-3.0-or-later
---
It only syncs each file twice:
  - "certificates/installed.stage_certificates: reverses `durable=False`"
