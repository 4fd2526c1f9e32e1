# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - adopt, drift - no longer report the options for discovery by DNS on a single node, which does not use them.
