# SPDX-License-Identifier: GPL-3.0-or-later
---
It only adds an empty list of warnings:
  - "modules/es_clone.run: always `warnings`"
