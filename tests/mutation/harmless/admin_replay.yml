# SPDX-License-Identifier: GPL-3.0-or-later
---
The text of the error becomes that of a tuple, which still contains the cause:
  - "admin/replay._Interrupted.__init__: skips `super().__init__(text)`"
The limit is at least 1, so nothing is parked then, and an empty range sends no request to replay:
  - "admin/replay.Replay.run: without `chosen`"
For a message that is still parked, _park_again only reads:
  - "admin/replay.Replay.run: without `chosen.start < parked.start`"
  - "admin/replay.Replay.run: becomes `chosen.start <= parked.start`"
It only words a hint or a line of progress:
  - "admin/replay.Replay._require_group: always `names`"
  - "admin/replay.Replay._replay: never `batch[1:]`"
  - "admin/replay.Replay._replay: always `batch[1:]`"
It differs only at the very instant of the deadline:
  - "admin/replay.Replay._await_batch: becomes `quiet_s >= timeout_s`"
  - "admin/replay.Replay._await_batch: becomes `quiet_s >= min(attempts * timeout_s, LONGEST_TIMEOUT_S) + PATIENCE_S`"
The next attempt finds the message parked, or repeats the same request:
  - "admin/replay.Replay._park_again: without `wait_until(lambda: self._find_source(first), bool, timeout_s=5.0).ok`"
