# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site, status - use less processor time. Each runs one module fewer on every host, and ``status`` plans the cluster once instead of once per host.
