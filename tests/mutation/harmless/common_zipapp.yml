# SPDX-License-Identifier: GPL-3.0-or-later
---
An empty name never equals the parts of an absolute path, so the next condition refuses it:
  - "common/zipapp.build: without `not name`"
