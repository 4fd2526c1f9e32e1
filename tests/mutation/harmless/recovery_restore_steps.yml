# SPDX-License-Identifier: GPL-3.0-or-later
---
It only fails the first step, before any change, if all silent hosts are declared lost:
  - "recovery/restore_steps.RestoreSteps.require_hosts: always `isinstance(found, Problem)`"
