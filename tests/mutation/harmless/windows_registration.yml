# SPDX-License-Identifier: GPL-3.0-or-later
---
None is as false as the empty string, and the value is used only if it is true:
  - "windows/registration.Registration.__init__: without `''`"
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/registration.Registration.parts: never `self._server.is_node`"
  - "windows/registration.Registration.parts: always `self._server.is_node`"
  - "windows/registration.Registration.parts: never `self._wrapper`"
  - "windows/registration.Registration.parts: always `self._wrapper`"
Only the wording of the diff or of the list of commands changes:
  - "windows/registration.Registration.set_launch: without `f'{now.line}\\n'`"
  - "windows/registration.Registration.set_launch: without `f'{before}\\n'`"
  - "windows/registration.Registration._set_values: without `name`"
  - "windows/registration.Registration._set_values: without `key.rpartition('\\\\')[2]`"
  - "windows/registration.Registration.keep_task: never `found.code`"
  - "windows/registration.Registration.keep_task: always `found.code`"
A dry run only reads the unchanged service once more:
  - "windows/registration.Registration.set_launch: without `not self._host.check_mode`"
The path None is not absolute, and is left out like the empty one:
  - "windows/registration.Registration._list_directories: without `''` (2)"
