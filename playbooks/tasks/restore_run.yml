# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook restore, after its plan.
- name: Replace the data
  ansible.builtin.import_tasks: restore_exchange.yml

# A restored database has the users and passwords of its backup.
- name: Log in to the restored database, and set its users
  eventstore.cluster.es_step: {run: access.finish_restore}
  run_once: true

- name: Give the host and its jobs the login
  eventstore.cluster.es_step: {run: access.store_login}

- name: Record the end of the restore
  eventstore.cluster.es_step: {run: restore.finish}
