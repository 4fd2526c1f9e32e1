# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  description: Install the certificates of one host's nodes
  standalone: false
