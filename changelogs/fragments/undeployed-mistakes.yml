# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    status, backup, stop, start - a mistake in a setting that they do not deploy, such as a misspelt option, a schedule or a checksum, is now a warning.
    A licence key that is only on the hosts no longer stops these playbooks, nor ``restore`` and the others that leave the nodes' settings alone.
  - services role - a restart with the entry point ``state`` applies ``eventstore_environment`` again, as it did before 2.8.0.
  - site - if all nodes run the planned version but a unit names another one, the error now gives the command that corrects the unit.
