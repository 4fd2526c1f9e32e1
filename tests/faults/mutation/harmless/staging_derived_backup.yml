# SPDX-License-Identifier: GPL-3.0-or-later
---
It takes a needless shared lock on the directory above a log, and changes no file:
  - "staging/derived_backup.derive: without `source.kind == BACKUP`"
It only adds a check that the cut chunk fits, before any file is copied:
  - "staging/derived_backup._write_blueprint: always `donor.kind != BACKUP`"
A complete copy becomes writable for its owner, and is truncated to the size that it already has:
  - "staging/derived_backup._copy_chunk: always `piece.used < piece.size`"
  - "staging/derived_backup._copy_chunk: becomes `piece.used <= piece.size`"
