# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - status, site - with ``--limit``, they again need no vault of the other cluster of a migration.
  - site - again accepts your own variables ``days`` and ``renew_days``, which 2.11.0 refused.
