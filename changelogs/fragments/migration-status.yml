# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site playbook - applies options and certificates to the new cluster of a migration, and deploys a reinstalled host. The nodes keep their hold and copy.
  - status playbook - for either cluster of a migration, names the phase and the live cluster. It also logs in to the other cluster's hosts for that.
  - status playbook - lists what it could not check in the terminal too.
bugfixes:
  - migrate playbook - releases 2.3.0 to 2.10.0 can no longer release its holds, which have a new format that names the new cluster.
  - status playbook - fails if a node runs that a migration has stopped, on Linux and on Windows.
  - status and site playbooks - offer the command that finishes a switch which ended after the new nodes had started.
  - status playbook - reports faulted and stalled projections of 5.x on Linux, and says on Windows that they were not checked.
