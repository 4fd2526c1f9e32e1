# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves two listings, as the manifests of those backups are listed again below:
  - "repository/verification._has_lost_manifests: without `inventory.backups`"
