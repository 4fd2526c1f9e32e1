# SPDX-License-Identifier: GPL-3.0-or-later
---
It only downloads the same manifest again:
  - "stored/stored_reader.StoredReader.__init__: always `not log.manifest.backup.files`"
It changes only how much a preview downloads to find the same last event:
  - "stored/stored_reader.StoredReader._download_last_event: always `not self.log.segments`"
Without an index no map was downloaded, and a missing map reaches position 0:
  - "stored/stored_reader.StoredReader.describe: always `has_index`"
The checksum is then verified even if all headers agree, which costs one more download:
  - "stored/stored_reader.StoredReader._read_last_header: without `len({*headers.values()}) == 1`"
