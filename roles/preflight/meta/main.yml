# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  description: Plan the cluster and check every host before anything is written
  standalone: false
