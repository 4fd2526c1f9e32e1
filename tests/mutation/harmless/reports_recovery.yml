# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the lines that explain the order of the starts:
  - "reports/recovery.Survey.voters_word: never `self.replicas`"
  - "reports/recovery.plan_recovery: skips `lines.append(f\"{len(full)} {survey.voters_word} have data, so one o...`"
  - "reports/recovery.plan_recovery: never `last`"
  - "reports/recovery.plan_recovery: always `last`"
There is advice to copy only if a node has data, and then check_empty_nodes always objects:
  - "reports/recovery._check_seen_voters: without `not problem`"
The same refusal only gets one more sentence, about putting lost hosts back into the inventory:
  - "reports/recovery._report_replicas: always `not lost and len(list_voting_nodes(plan)) == len(map_node_roles(plan))`"
  - "reports/recovery._report_replicas: without `not lost`"
  - "reports/recovery._report_replicas: without `len(list_voting_nodes(plan)) == len(map_node_roles(plan))`"
