# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site - a run that changes nothing is faster, and no longer waits a second for the cluster to settle.
  - The controller keeps packed modules in the collection's ``__pycache__``, which makes every playbook faster from its second run on.
