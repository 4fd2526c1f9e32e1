# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves a request whose answer is unused or empty:
  - "repository/upload.Upload.announce: always `is_directory`"
  - "repository/upload.upload_backup: always `backup.name in repository.list_names()`"
The same bytes are stored, after one more temporary copy or one more read:
  - "repository/upload.Upload.add: never `is_final`"
  - "repository/upload.Upload.add: never `is_recognisable` (2)"
The same files are sent, in batches of another size:
  - "repository/upload.Upload.flush_if_full: always `self._queued_bytes >= BATCH_BYTES or len(self._queue) >= BATCH_FILES`"
  - "repository/upload.Upload.flush_if_full: becomes `self._queued_bytes > BATCH_BYTES`"
The files have no unwritten bytes, and Python closes them with their last reference:
  - "repository/upload.Upload._close_queue: skips `stream.close()`"
  - "repository/upload.Upload.end: skips `self._close_queue()`"
The value is True already:
  - "repository/upload.begin_upload: always `True`"
