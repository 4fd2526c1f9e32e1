# SPDX-License-Identifier: GPL-3.0-or-later
---
The next check refuses the unreadable file too, in other words:
  - "repair/executor._verify_transfers: never `file.fault and file.fault.kind is Kind.UNREADABLE`"
It only saves reads, as the files are in order, and only records between the start and the end of the chunk are paired:
  - "repair/executor._pair_records: always `copy.first <= file.last and file.first <= copy.last`"
  - "repair/executor._pair_records: without `copy.first <= file.last`"
  - "repair/executor._pair_records: without `file.first <= copy.last`"
Only an index that reaches the end of the log is rewound, and such a rewind always trims a table:
  - "repair/executor._plan_rewind: without `rewind.trimmed`"
It writes the position that chaser.chk already has:
  - "repair/executor._list_checkpoint_resets: becomes `present.get(CHASER, 0) >= end`"
