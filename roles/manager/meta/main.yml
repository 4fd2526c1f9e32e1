# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  description: Configure and start the manager of one host
  standalone: false
