# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "common/windows_host.WindowsHost.change_all: skips `self._known.update(zip(then, printed[len(parts):]))`"
  - "common/windows_host.WindowsHost.change_in_order: skips `self.run_ahead([script.run(*command) for command in commands], then)`"
Only the wording of a hint changes:
  - "common/windows_host.WindowsHost._make_error: always `said.number in answers.BUSY`"
A script ends at its first failed step, so only the last answer can be a failure:
  - "common/windows_host.WindowsHost.run_ahead: sees only the last of `all(map(answers.has_succeeded, printed[:left]))`"
