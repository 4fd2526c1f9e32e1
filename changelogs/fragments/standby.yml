# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    status, the HTML report, es_gossip_facts (``standby``) and the exporter say how many seconds of writes a loss of all voters would cost, by the best
    read-only replica. The example rules have the alerts ``EventStoreStandbyBehind`` and ``EventStoreNoReplicaAnswers``.
  - >-
    backup and the timers copy a read-only replica if no voter is among their machines, or if no voter has made the scheduled backup. They first wait until
    it has what the leader has, and refuse one that does not get there (option ``current`` of es_backup).
  - >-
    status, recover and the end of other playbooks name the playbook ``promote`` after a loss of the voters (``only-replicas``), beside an old site that still
    votes (``old-site-runs``), and in the middle of a move (``role-differs``).
  - >-
    After a promotion, ``backup_name=latest``, ``restore_until``, inspect and the last backup in status do not take what the old site has written since.
bugfixes:
  - status no longer counts read-only replicas for an election, and does not call a quorum lost while replicas follow a leader that it cannot reach.
  - recover no longer advises a restore where a read-only replica has the data.
