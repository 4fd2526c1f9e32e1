# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site - sets ``eventstore_admin_password`` and ``eventstore_users`` on a cluster that it has just created, and prints when each scheduled job runs next.
  - >-
    The HTML report of a restore shows the target, the dropped events and what clients must do. A cluster that has quorum but is not healthy is shown as "Degraded",
    and one dead host is one problem.
  - >-
    ``eventstore_admin_password`` is stored on a host only for a scheduled scavenge. Without one, a scheduled backup writes its test event only if the nodes accept
    anonymous writes over HTTP.
  - promote - runs the ``before`` and ``after`` hooks of ``eventstore_turn``, except with ``lost``.
bugfixes:
  - Playbooks with ``lost`` wait until gossip has noticed that the host is dead, instead of advising a run without ``lost``.
  - promote, recover - start the nodes with an intact log first, so that one corrupt node does not prolong an outage.
  - promote - waits for a returning node that receives a scavenged chunk over a slow link.
  - es_service - does not restart a node whose account cannot read its configuration file.
  - rolling_restart - says when options in the inventory have not been deployed yet.
  - scavenge - a failure quotes the error in the node's log.
  - status - also warns if ``ops`` still has the default password, and names a full disk in the summary when its node is down.
  - es_config - no longer makes a file that already contains a secret unreadable to the server. It warns instead.
  - >-
    es_config - an option's other name, such as ``ExtIp`` for ``NodeIp``, no longer overrides the requested value silently. With ``exclusive=false`` both names get the
    value, and a task whose old name would override its new one is refused.
  - es_config - accepts ``Dev`` for 20.6.0.
  - es_distribution - accepts a package with a hard link to one of its own files.
