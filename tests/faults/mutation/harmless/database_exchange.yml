# SPDX-License-Identifier: GPL-3.0-or-later
---
A look at a missing directory finds nothing:
  - "database/exchange.Exchange.look: always `self.aside[DB].exists()`"
For a Windows host, it could change only a note in the mirror, which is not sent:
  - "database/exchange.Exchange.swap: always `disk.is_local`"
The mirror of a Windows host has no hard links, and all staged files go next:
  - "database/exchange.Exchange.drop: always `self._disk.is_local`"
It writes the staged note again with the same content:
  - "database/exchange._tie_verification_to_writer: without `record.writer_inode != (staging / WRITER).lstat().st_ino`"
It asks only whether there is a file, and each path is true:
  - "database/exchange.Exchange.has_begun: sees only the first of `any(self.aside[DB].glob(f'{WRITER}*'))`"
  - "database/exchange.Exchange.has_begun: sees only the last of `any(self.aside[DB].glob(f'{WRITER}*'))`"
