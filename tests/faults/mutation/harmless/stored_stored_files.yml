# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only how much a preview downloads to find the same last event:
  - "stored/stored_files.StoredFiles.fetch_tail: never `len(self.log.segments) <= _TAIL_SEGMENTS`"
  - "stored/stored_files.StoredFiles.fetch_tail: becomes `len(self.log.segments) < _TAIL_SEGMENTS`"
  - "stored/stored_files.StoredFiles._fetch_tail_of_backup: becomes `2 * _TAIL_BYTES <= file.used < file.size`"
  - "stored/stored_files.StoredFiles._fetch_tail_of_backup: becomes `2 * _TAIL_BYTES < file.used <= file.size`"
It changes only the progress that is shown:
  - "stored/stored_files.StoredFiles._append: skips `meter.advance(segment.size)`"
  - "stored/stored_files.RepositoryStager._copy_or_verify: never `staging`"
  - "stored/stored_files.RepositoryStager._copy_or_verify: always `staging`"
It changes only how many segments one rclone process downloads:
  - "stored/stored_files._split: always `size >= _SEGMENT_BATCH_BYTES`"
  - "stored/stored_files._split: becomes `size > _SEGMENT_BATCH_BYTES`"
After Ctrl-C, a step that only reads runs to its end:
  - "stored/stored_files.RepositoryStager._compare: reverses `read_only=True`"
At most, it changes how -v describes a file:
  - "stored/stored_files.RepositoryStager._compare: reverses `is_final=True`"
