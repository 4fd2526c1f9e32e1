# SPDX-License-Identifier: GPL-3.0-or-later
---
A problem is always true, so one is as good as all:
  - "certificates/checks._check_client_names: sees only the first of `any(_check_names(cluster, node))`"
  - "certificates/checks._check_client_names: sees only the last of `any(_check_names(cluster, node))`"
