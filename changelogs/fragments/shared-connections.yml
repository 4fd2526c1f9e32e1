# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``status`` and ``site`` are faster over a slow network, because most queries of a task share one TLS connection to each node."
