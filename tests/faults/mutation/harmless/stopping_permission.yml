# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the wording of a refusal:
  - "stopping/permission._report_missing_cluster: without `stop.cluster_size`"
  - "stopping/permission._report_missing_cluster: without `'an unknown number of'`"
It differs only at one instant of a clock:
  - "stopping/permission.ClusterPermission.decide: becomes `time.monotonic() - rests_since > self._rest_s`"
  - "stopping/permission.ClusterPermission.confirm: becomes `now() - self._asked_at < FRESH_S`"
  - "stopping/permission.ClusterPermission.renew: becomes `time.monotonic() - self._renewed >= LEASE_S / 3`"
  - "stopping/permission.Unstopped.confirm: becomes `now() - self._seen_at >= FRESH_S`"
It changes only the times that the result reports:
  - "stopping/permission.ClusterPermission.confirm: skips `self._watch.stop(time.monotonic())`"
A node that has answered has a target and a view:
  - "stopping/permission.ClusterPermission._list_others: without `node.target`"
  - "stopping/permission.ClusterPermission.find_leader_version: without `leader.view`"
The condition that reports a change is the last one:
  - "stopping/permission.ClusterPermission.decide: sees only the last of `any((problem.code == conditions.NOT_SETTLED for problem in problems))`"
