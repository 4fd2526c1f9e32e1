# SPDX-License-Identifier: GPL-3.0-or-later
---
The constant is replaced by itself:
  - "recovery/channels.Stream._await_program: never `False`"
  - "recovery/channels.Stream._await_program: always `True`"
A narrow pipe is only slower:
  - "recovery/channels._Agent.__init__: skips `transfer_agent.widen_pipe(file.fileno())`"
While data are outstanding, take_messages has left no unread output:
  - "recovery/channels._Agent.read: never `self._data_bytes`"
