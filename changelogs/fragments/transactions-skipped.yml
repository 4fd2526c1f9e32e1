# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    upgrade_plan, migrate - name the streams with explicit transactions if the target, such as 21.10, can skip their events in reads of ``$all``
    (``transactions-skipped``).
