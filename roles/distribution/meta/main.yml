# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  description: Install the software on one host
  standalone: false
