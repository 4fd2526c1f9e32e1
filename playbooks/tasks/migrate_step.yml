# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps are in plugins/module_utils/recovery/migration/run.py.
- name: "{{ __migrate_task.name }}"
  eventstore.cluster.es_migrate: {step: "{{ __migrate_task.step }}"}
  when: inventory_hostname in __migrate_task.hosts
