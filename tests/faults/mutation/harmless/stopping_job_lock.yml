# SPDX-License-Identifier: GPL-3.0-or-later
---
A cluster with quorum has a leader:
  - "stopping/job_lock.Exclusive.read_leaders_end: without `cluster.master`"
It only leaves a suggestion out of the refusal:
  - "stopping/job_lock.Exclusive._report_stale: skips `remedies.append(Remedy('To back up a voter meanwhile', Playbook('ba...`"
It only renews the lease that was just taken, and ignores the answer:
  - "stopping/job_lock.Exclusive.held: always `not exclusion.covers_the_decision`"
