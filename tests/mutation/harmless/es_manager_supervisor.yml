# SPDX-License-Identifier: GPL-3.0-or-later
---
The search for a running node before an immediate restart only takes longer:
  - "es_manager/supervisor.Supervisor._adopt_or_start: always `look`"
It only changes a line of the log:
  - "es_manager/supervisor.Supervisor._adopt_or_start: skips `log.info('node %s %s, pid %d: %s', node.name, 'was running and is a...`"
  - "es_manager/supervisor.Supervisor._adopt_or_start: never `running` (2)"
  - "es_manager/supervisor.Supervisor._adopt_or_start: always `running` (2)"
  - "es_manager/supervisor.Supervisor._report_exit: never `pause_s`"
  - "es_manager/supervisor.Supervisor._report_exit: never `process.gave_up and how.startswith('signal')`"
  - "es_manager/supervisor.Supervisor._report_exit: without `process.gave_up`"
  - "es_manager/supervisor.Supervisor._report_exit: without `how.startswith('signal')`"
  - "es_manager/supervisor.Supervisor._report_exit: always `not how.startswith('signal')`"
  - "es_manager/supervisor.Supervisor._report_exit: never `truncates`"
  - "es_manager/supervisor.Supervisor._report_exit: never `output.says([SAYS_IT_EXITS], {node.output: since})`"
  - "es_manager/supervisor.Supervisor._report_exit: always `output.says([SAYS_IT_EXITS], {node.output: since})`"
It only leaves out a warning in the log:
  - "es_manager/supervisor.Supervisor.stop: skips `log.warning('node %s did not stop within %g s: killed', node.name, ...`"
  - "es_manager/supervisor.Supervisor._stop_unnamed: skips `log.warning('stopping pid %d, which belongs to no listed node: %s',...`"
It replaces a constant with itself:
  - "es_manager/supervisor.Supervisor._keep_running: always `True`"
  - "es_manager/supervisor.Supervisor._keep_running: always `True` (2)"
The next try only comes 50 ms earlier:
  - "es_manager/supervisor.Supervisor._keep_running: skips `await asyncio.sleep(POLL_S)`"
It only looks for a running node before an immediate restart too, which takes longer:
  - "es_manager/supervisor.Supervisor._keep_running: becomes `pause >= 0`"
A killed node that has not exited yet only gets the same signal again sooner:
  - "es_manager/supervisor.Supervisor._watch_answers: skips `await asyncio.sleep(STOP_GRACE_S)`"
