# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - scale - with managers, adding hosts that had been removed in the last 30 minutes could time out halfway. Their seeds
    were reported as ``unresolved-seed``; es_gossip_facts now gives the warning ``unreached-seed``.
  - recover - if a node failed to start, the output did not say which hosts had been started before it.
