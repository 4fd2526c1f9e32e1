# SPDX-License-Identifier: GPL-3.0-or-later
---
A file without a checksum is valid whatever is collected, which costs only time and memory:
  - "integrity/verifying_read.Checksums.pass_on: always `self._stored is not ServerChecksum.NONE`"
  - "integrity/verifying_read.Checksums._add_to_server_checksum: always `self._stored is ServerChecksum.IN_FIRST_LINE`"
A read of no bytes ends the loop too:
  - "integrity/verifying_read.read_open_file: becomes `start <= end`"
