# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Repeated runs are faster, because the controller keeps the collection's packed modules in ``~/.ansible/eventstore-modules``. They contain only code, and
    can be deleted at any time.
