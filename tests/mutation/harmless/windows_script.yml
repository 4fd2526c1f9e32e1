# SPDX-License-Identifier: GPL-3.0-or-later
---
Empty lines and comments mean nothing to PowerShell:
  - "windows/script.read_functions: always `line and (not line.startswith('#'))`"
  - "windows/script.read_functions: without `line`"
  - "windows/script.read_functions: without `not line.startswith('#')`"
A batch of exactly the greatest length is only split into two:
  - "windows/script.scripts: becomes `_measure_encoded(together([*batch, part], steps)) >= LONGEST_ENCODED`"
