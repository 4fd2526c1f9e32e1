# SPDX-License-Identifier: GPL-3.0-or-later
---
It computes a CRC that nothing is compared with:
  - "staging/file_checks.Check.__init__: never `piece.crc32 == NO_CRC`"
The copy is truncated to the size that it already has:
  - "staging/file_checks.copy: always `file.size != piece.size`"
