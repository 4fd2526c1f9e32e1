# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  description: Configure and start the services of one host
  standalone: false
