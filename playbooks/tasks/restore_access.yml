# SPDX-License-Identifier: GPL-3.0-or-later
---
# A restored database has the users and passwords of its backup.
- name: Log in to the restored database, and set its users
  eventstore.cluster.es_step: {run: access.finish_restore}
  run_once: true

- name: Give the scheduled scavenge the new login
  eventstore.cluster.es_step: {run: access.update_scavenge}
