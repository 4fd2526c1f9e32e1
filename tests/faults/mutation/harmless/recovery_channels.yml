# SPDX-License-Identifier: GPL-3.0-or-later
---
The constant is replaced by itself:
  - "recovery/channels.Stream._await_program: never `False`"
  - "recovery/channels.Stream._await_program: always `True`"
A narrow pipe is only slower:
  - "recovery/channels._SshProcess.__init__: skips `transfer_agent.widen_pipe(file.fileno())`"
The transfer is interrupted either way; only its reason may be missing:
  - "recovery/channels._SshProcess.read: skips `self._process.wait(1)`"
While data are outstanding, take_messages has left no unread output:
  - "recovery/channels._SshProcess.read: never `self._data_bytes`"
The process has been terminated, and subprocess reaps it later:
  - "recovery/channels._SshProcess.close: skips `self._process.wait(1)`"
