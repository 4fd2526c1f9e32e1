# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    status, es_gossip_facts, the metrics and ``es-manager check`` - a node whose log stands still, as when its disk hangs, is reported within seconds and is
    not in sync. Such a leader is reported as ``leader-stuck``, and the cluster has no quorum. A busy cluster of 20.6 or later is no longer called ``lagging``.
  - >-
    es_gossip_facts - reports ``quorum-unknown`` in place of ``no-quorum`` whenever the nodes that it could not read might have a quorum, for example without
    ``tls`` or after a timeout. It warns with the cause, also if no endpoint answers at all. No example passes without having read a node.
  - status - an idle projection that has read back its events after a start is no longer called stalled.
  - >-
    status - ``enable_projections`` works on 3.x and 4.x. A projection that 3.4.0 lists as ``Faulted/Running`` still works, so it gets the warning
    ``projections-misreported``, and no playbook enables it.
  - site, rolling_restart, es_service - a removed ``LogLevel`` is a pending restart, because the server ignores it in a reload.
  - status - names the cause of a node's last exit, and no longer an error of an earlier process, or of one that was stopped or killed.
  - The checks of persistent subscriptions read all groups, also thousands on a distant leader. An election could make an unread group skip events.
