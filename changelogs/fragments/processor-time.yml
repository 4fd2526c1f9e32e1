# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The built-in manager, its jobs and its check start faster, as each of their files is compiled once and not twice. Modules end faster.
