# SPDX-License-Identifier: GPL-3.0-or-later
---
It only fetches a backup to the controller before the step abandon fails the run anyway:
  - "steps/windows_steps.WindowsCoordinator.relay: without `not self._find_refusal()`"
