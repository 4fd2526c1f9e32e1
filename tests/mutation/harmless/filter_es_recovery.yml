# SPDX-License-Identifier: GPL-3.0-or-later
---
The text None decodes to three bytes, which are no checkpoint either:
  - "filter/es_recovery.es_recovery: without `''`"
Without variables there is no host to look up:
  - "filter/es_recovery.es_recovery: without `{}`"
  - "filter/es_recovery.es_recovery: without `{}` (2)"
