# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the wording and the advice of a refusal:
  - "repair/planner._report_unrepaired_findings: never `request.is_named`"
Without digests, neither of the two reasons for a replacement applies:
  - "repair/planner._plan_differing_chunks: without `not digests`"
It changes only the explanations that -v prints:
  - "repair/planner._plan_differing_chunks: skips `_explain_agreement(file.name, [witness.peer for witness in alike])`"
  - "repair/planner._plan_index_file: skips `_explain_no_index_copy(file.key, alike)`"
