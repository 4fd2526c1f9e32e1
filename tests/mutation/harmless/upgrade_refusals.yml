# SPDX-License-Identifier: GPL-3.0-or-later
---
A full stop that begins only prints the short form of its route:
  - "upgrade/refusals.check: without `asked.stop_all`"
A change of TLS needs a full stop, so it is refused unless check or stop_all is set:
  - "upgrade/refusals.check: without `only_tls`"
A full stop without the cluster's name is refused earlier, and only the first reason counts:
  - "upgrade/refusals._check_spare_node: without `not asked.stop_all`"
