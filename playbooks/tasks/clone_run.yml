# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook clone, when the copy with this cluster's passwords is made.
- name: Plan the restore
  ansible.builtin.import_tasks: restore_plan.yml

- name: Replace the data
  ansible.builtin.import_tasks: restore_exchange.yml

- name: Remove the copies of the backup, also those of interrupted runs
  eventstore.cluster.es_step: {run: clone.remove_copies}

- name: Record the end of the restore
  eventstore.cluster.es_step: {run: restore.finish}
