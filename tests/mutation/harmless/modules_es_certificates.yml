# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a refusal of the new certificate, it only tries the present one in vain:
  - "modules/es_certificates._install: without `any(refused.values())`"
