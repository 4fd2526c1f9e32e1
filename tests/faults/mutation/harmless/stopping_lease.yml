# SPDX-License-Identifier: GPL-3.0-or-later
---
The threads end anyway when the pool is collected:
  - "stopping/lease.LeaseClient._ask_all: skips `pool.shutdown(wait=False)`"
