# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A refusal is printed once. Ansible's ``fatal:`` line no longer repeats its first sentence, and ``codes`` lists each code once instead of once for each host.
  - status - no longer warns of a defect of the server that no upgrade fixes, such as that of the secondary indexes in 26.0.4. ``site`` and the upgrades still do.
  - remove - says that the database files are kept, instead of "removed, without its data".
