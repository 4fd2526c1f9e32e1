# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the wording of a refusal:
  - "stopping/conditions._its_nodes_are_known: without `', '.join((str(address) for address in sorted(addresses)))`"
  - "stopping/conditions._its_nodes_are_known: without `'none that can be seen'`"
  - "stopping/conditions._there_is_one_leader: never `view.error`"
  - "stopping/conditions._there_is_one_leader: always `view.error`"
  - "stopping/conditions._a_majority_is_left: always `case.left`"
The rest of the condition implies this part:
  - "stopping/conditions._those_left_are_caught_up: without `late`"
A node that has answered always has a view:
  - "stopping/conditions._its_nodes_belong_to_no_other_cluster: always `node.view`"
A view always has a target, so None in this set matches none:
  - "stopping/conditions._ignore_views_of: without `node.target`"
The node itself is never a stranger, so the comparison is true for each of them:
  - "stopping/conditions._its_nodes_belong_to_no_other_cluster: sees only the first of `any((member.key != node.key for member in strangers))`"
