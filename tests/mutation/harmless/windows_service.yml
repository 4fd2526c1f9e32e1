# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/service.WindowsService.look: skips `self._server.prefetch(state, self._program, self._registration.part...`"
  - "windows/service.WindowsService.look: never `state in states.PRESENT`"
  - "windows/service.WindowsService.look: always `state in states.PRESENT`"
Only the wording of a message changes:
  - "windows/service.WindowsService._start: never `self._is_node`"
  - "windows/service.WindowsService._make_rollback: without `old.wrapper`"
  - "windows/service.WindowsService._make_rollback: without `'the plain service'` (2)"
  - "windows/service.WindowsService._await_answer: never `self._is_node` (2)"
  - "windows/service.WindowsService._await_answer: always `self._is_node` (2)"
  - "windows/service.WindowsService._await_answer: never `self._is_node` (3)"
  - "windows/service.WindowsService._await_answer: always `self._is_node` (3)"
  - "windows/service._name_log: always `effective`"
  - "windows/service._name_log: without `''`"
The states that use the path require it, and the others only test whether it is empty:
  - "windows/service.WindowsService.__init__: without `''`"
The program of an upgrade was found before, and would only be looked for again:
  - "windows/service.WindowsService.find_obstacles: without `self._staged`"
Only a reload passes another value, and reload.py does that without this class:
  - "windows/service.WindowsService.prepare: always `present`"
The state is only read once more:
  - "windows/service.WindowsService._await_one_of: always `not (self._started and self._server.found.state in over)`"
A service that does not run has no process, and that error is suppressed:
  - "windows/service.WindowsService._stop_failed: always `self._server.again().runs`"
A service that does not run has no pid:
  - "windows/service.WindowsService._make_result: always `found.runs`"
A service that does not exist has no settings to warn of:
  - "windows/service.WindowsService._make_result: without `found.state is not None`"
