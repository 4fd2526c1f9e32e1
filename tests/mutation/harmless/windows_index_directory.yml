# SPDX-License-Identifier: GPL-3.0-or-later
---
An empty target is skipped again where it is looked up:
  - "windows/index_directory._follow: always `target`"
