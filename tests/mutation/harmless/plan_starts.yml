# SPDX-License-Identifier: GPL-3.0-or-later
---
An option that the version lacks has no value:
  - "plan/starts._find_enabling_variable: without `option not in effective`"
