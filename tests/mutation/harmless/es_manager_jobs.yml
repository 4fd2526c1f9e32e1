# SPDX-License-Identifier: GPL-3.0-or-later
---
It only delays a line of the journal:
  - "es_manager/jobs.main: reverses `flush=True`"
  - "es_manager/jobs._log: reverses `flush=True`"
  - "es_manager/jobs.resume: reverses `flush=True`"
  - "es_manager/jobs.resume: reverses `flush=True` (2)"
  - "es_manager/jobs.back_up: reverses `flush=True`"
  - "es_manager/jobs.back_up: reverses `flush=True` (2)"
  - "es_manager/jobs._copy_node: reverses `flush=True`"
  - "es_manager/jobs._copy_node: reverses `flush=True` (2)"
  - "es_manager/jobs._back_up_first: reverses `flush=True`"
  - "es_manager/jobs._back_up_first: reverses `flush=True` (2)"
  - "es_manager/jobs._scavenge_in_turn: reverses `flush=True`"
  - "es_manager/jobs.verify_nodes: reverses `flush=True`"
  - "es_manager/jobs._write_event: reverses `flush=True`"
It only changes the lines about the wait in the journal:
  - "es_manager/jobs.back_up: skips `print(f'waiting for the backup of {order[0]}', flush=True)`"
  - "es_manager/jobs.back_up: skips `print(f'no host has signalled a backup for {place * TURN_S:g} s', f...`"
  - "es_manager/jobs.back_up: never `place` (2)"
  - "es_manager/jobs.back_up: always `place` (2)"
The constant is replaced with itself:
  - "es_manager/jobs._scavenge_in_turn: never `False`"
  - "es_manager/jobs._scavenge_in_turn: always `True`"
The only caller, main, always sets config_dir:
  - "es_manager/jobs.load_certificates: always `'config_dir' in settings`"
