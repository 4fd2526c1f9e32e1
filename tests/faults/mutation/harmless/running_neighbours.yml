# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves reading the other services:
  - "running/neighbours.Neighbours._look_beside: always `local`"
