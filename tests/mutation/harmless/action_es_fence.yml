# SPDX-License-Identifier: GPL-3.0-or-later
---
None counts as no kind too, and a fence without a requested kind gets that of its name or port:
  - "action/es_fence.ActionModule._decide: without `''`"
Without TLS no name is chosen, whether or not the controller can sign:
  - "action/es_fence.ActionModule._decide: without `bool(plan['tls'])`"
