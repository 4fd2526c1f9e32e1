# SPDX-License-Identifier: GPL-3.0-or-later
---
No bytes always fit, so it only saves a connection and a measurement:
  - "recovery/restore_transfers.RestoreTransfers.require_relay_space: without `not needed`"
