# SPDX-License-Identifier: GPL-3.0-or-later
---
It narrows a type. The other operand, or the caller, implies that the value is set:
  - "staging/staged_files.Stager.measure: without `self._exchange`"
  - "staging/staged_files.Stager._estimate_cost: without `delta.rewind`"
  - "staging/staged_files.Stager._require_space_or_drop_staged: without `self._exchange`"
After Ctrl-C, the step runs to its end, which changes no live file:
  - "staging/staged_files.Stager._compare: reverses `read_only=True`"
  - "staging/staged_files.Stager._link_kept_files: reverses `read_only=True`"
A sealed exchange still has its staged writer.chk, so it has not arrived:
  - "staging/staged_files.Stager._measure_disk: always `not other.has_arrived`"
It changes only the title or the total of the progress display:
  - "staging/staged_files.Stager._link_kept_files: never `it.needs_check`"
  - "staging/staged_files.Stager._link_kept_files: always `it.needs_check`"
  - "staging/staged_files.Stager._copy_or_verify: never `staging`"
  - "staging/staged_files.Stager._copy_or_verify: always `staging`"
It changes only an explanation. The files to copy are found by looking at the staging directories:
  - "staging/staged_files.Stager._link_kept_files: skips `unlinked.append(key)`"
A complete copy is allocated at the size that it already has:
  - "staging/staged_files.Stager._seal: without `piece.used < piece.size`"
  - "staging/staged_files.Stager._seal: becomes `piece.used <= piece.size`"
It only saves listing the staged files when there is no finding:
  - "staging/staged_files._stage_known_corruption: always `found`"
It moves the limit of one day by an instant:
  - "staging/staged_files._is_stale: becomes `time.time() - journal.stat().st_mtime >= FRESH_S`"
The link is deleted and made again, while its source still has the content:
  - "staging/staged_files._link: never `target.exists() and source.exists() and target.samefile(source)`"
A source that has just vanished raises an error before anything is sealed, and the next attempt compares again:
  - "staging/staged_files._link: without `source.exists()`"
