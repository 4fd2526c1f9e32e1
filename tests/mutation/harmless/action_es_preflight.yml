# SPDX-License-Identifier: GPL-3.0-or-later
---
The error can occur only if trust is set:
  - "action/es_preflight.ActionModule._require_cas: without `{}`"
advise_to_empty makes the same check:
  - "action/es_preflight.ActionModule._complete_problems: always `conditions.EMPTY_HINT in problem['hint']`"
The text None is no absolute path either:
  - "action/es_preflight._list_certificate_files: without `''`"
