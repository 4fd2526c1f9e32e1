# SPDX-License-Identifier: GPL-3.0-or-later
---
Another user is denied, which is ignored, or changes only the group of a private directory:
  - "backup/trial_start._make_folder: always `os.geteuid() == 0`"
It changes only the progress display:
  - "backup/trial_start._await_leader: skips `step.add(max(0, activity.count_read_bytes(procfs.list_process_group...`"
  - "backup/trial_start._await_leader: becomes `min(0, activity.count_read_bytes(procfs.list_process_group(process....`"
After Ctrl-C, the step runs to its end, which changes only the scratch directory:
  - "backup/trial_start._await_leader: reverses `read_only=True`"
A failed request has an empty body, which is no JSON:
  - "backup/trial_start._is_leader: without `not answer.error`"
