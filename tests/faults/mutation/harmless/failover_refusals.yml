# SPDX-License-Identifier: GPL-3.0-or-later
---
Without an intact log, the list of better ones is empty:
  - "failover/refusals._check_best_log_is_intact: without `intact`"
