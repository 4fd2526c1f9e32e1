# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a cluster only a refill gets here, and that does not wait:
  - "service/admission.Admission._ask_cluster: without `self._peers`"
The constant is replaced by itself:
  - "service/admission.Admission.let_in: never `False`"
  - "service/admission.Admission.let_in: always `True`"
Without a cluster no data were seen, so the same condition returns:
  - "service/admission.Admission._adopt_history: without `not self._peers`"
The node adopts the history that it has, at the cost of one more sweep:
  - "service/admission.Admission._adopt_history: without `mark.history in known`"
An incomplete checkpoint counts only next to a chunk, and then a database was found:
  - "service/admission.read_node: without `found`"
