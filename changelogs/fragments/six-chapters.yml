# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The manual begins with six chapters to read in order. Scaling and moving data have a chapter of their own, and hooks are described with your own playbooks.
  - The playbooks ``users``, ``definitions`` and ``clone`` print "password set" for a changed password. The modules' return values are unchanged.
bugfixes:
  - The manual's inventory for Windows deploys 26.1.2 instead of 26.1.0, which has a published vulnerability. If you copied it, upgrade the server.
