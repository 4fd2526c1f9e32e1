# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - recover playbook - on Linux, orders the nodes by the number of their last epoch, as an election does. A deposed leader could be listed as the most advanced node.
