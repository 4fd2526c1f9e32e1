# SPDX-License-Identifier: GPL-3.0-or-later
---
An exception keeps its arguments without that call:
  - "recovery/transfer.Damaged.__init__: skips `super().__init__(path)`"
The read of a whole file yields only bytes, or fails:
  - "recovery/transfer.End.read_manifest: always `isinstance(item, bytes)`"
It changes only the progress that is shown:
  - "recovery/transfer.list_corrupt: skips `meter.add(len(block))`"
  - "recovery/transfer._Transfer._count_sent: skips `meter.add(len(block))`"
  - "recovery/transfer._BackupTransfer.ask: skips `meter.add(message['checked'])`"
  - "recovery/transfer._BackupTransfer.ask: never `meter`"
The operations that are asked without a meter report no progress:
  - "recovery/transfer._BackupTransfer.ask: always `meter`"
An empty batch only costs a request that reads nothing:
  - "recovery/transfer.split_into_batches: always `batch`"
