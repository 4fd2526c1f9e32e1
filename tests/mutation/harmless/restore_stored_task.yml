# SPDX-License-Identifier: GPL-3.0-or-later
---
It only downloads the same manifest again:
  - "restore/stored_task._Reader.__init__: always `not log.manifest.backup.files`"
The file was just downloaded, so its position is never None:
  - "restore/stored_task._Reader.read_checkpoints: without `0`"
It changes only how much a preview downloads to find the same last event:
  - "restore/stored_task._Reader._download_last_event: always `not self.log.segments`"
Without an index no map was downloaded, and a missing map reaches position 0:
  - "restore/stored_task._Reader.describe: always `has_index`"
For a time, the log ends with a segment that has a record at or after it:
  - "restore/stored_task._find_cut: without `after`"
The checksum is then verified even if all headers agree, which costs one more download:
  - "restore/stored_task._Reader._read_last_header: without `len({*headers.values()}) == 1`"
