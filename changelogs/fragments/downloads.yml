# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - upgrade_plan - no longer prints the rows ``source``, ``measured`` and ``inferred``. The filter's result still has them.
bugfixes:
  - site - refuses a tar file for a Windows host before it changes anything. For 26, it prints the two commands that get the zip file.
  - The README and the manual named server archives that the vendor does not list, and recommended a Debian package of 5.0 that the collection refuses.
  - The manual's chapters no longer repeat a variable, and a migration ends with an inventory that the other chapters can use. Chapter 3 gets the server from
    the vendor's signed repository, and the inventories turn on pipelining.
