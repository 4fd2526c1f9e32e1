# SPDX-License-Identifier: GPL-3.0-or-later
---
No connection has an empty local address either:
  - "windows/claim.build_claim: without `'none'`"
