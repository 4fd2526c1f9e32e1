# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - windows_live_check - with ``--check``, the playbook no longer fails at the comparison of its results.
