# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate - a switch or a return that fails is rolled back if no client has written to the other cluster. The copy and its index are kept. The new cluster
    has two minutes for its election, or ``eventstore_service_timeout`` if that is longer.
  - migrate - before it stops either cluster, the playbook checks the data, program, ports, certificates, disk space and discovery name of the other one.
    ``lost`` can name a minority of hosts whose nodes cannot start.
  - migrate - the command of the switch also undoes an unfinished return, and holds an old cluster that someone has started. It first counts what clients have
    written there.
bugfixes:
  - migrate - a program that only reads the old log, such as a backup job, no longer fails the switch.
  - migrate - the inventory of a trial cluster can no longer start the old cluster beside production.
  - migrate - an error no longer offers the command that abandons the new events without having counted them.
  - migrate - a return that leaves projections faulted now fails, and offers the restart that clears the faults.
  - migrate - the commands in an error of an old host now name the old group.
  - migrate - the way back refuses old logs that are shorter than at the switch, such as those of an earlier snapshot.
