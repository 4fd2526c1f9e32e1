# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    The new playbook ``migrate`` brings a cluster of 3.4 to 5.0, on Linux or Windows, to a later version on new Linux hosts in one step. It copies and
    indexes the log while the old cluster runs, rehearses with a trial node, switches with a short outage, and can go back.
