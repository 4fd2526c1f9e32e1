# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes at most the number of readable events in the description of a loss, not its bytes or the cut:
  - "repair/examination._read_from_both_ends: always `reached < written < file.end`"
  - "repair/examination._read_from_both_ends: becomes `reached <= written < file.end`"
  - "repair/examination._read_from_both_ends: becomes `reached < written <= file.end`"
The record at which the forward read has ended cannot be read backwards either:
  - "repair/examination._read_from_both_ends: becomes `found.position > reached`"
A node without an active chunk has no active bytes, which is checked next:
  - "repair/examination._digest_active_chunk: without `active`"
After Ctrl-C, the verification runs to its end, which changes no file:
  - "repair/examination._verify_chunks: reverses `read_only=True`"
It only saves a read, as the checksum of such a file cannot match:
  - "repair/examination._is_original_of: never `file.size != corrupt.size or file.guid == corrupt.guid`"
  - "repair/examination._is_original_of: without `file.size != corrupt.size`"
  - "repair/examination._is_original_of: without `file.guid == corrupt.guid`"
It only saves listing the backups, none of which would have a file to offer:
  - "repair/examination.offer_backups: never `not numbers and (not tables)`"
