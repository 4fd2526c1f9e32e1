# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps are in plugins/module_utils/recovery/migration/steps.py.
- name: "{{ __migrate_task.name }}"
  eventstore.cluster.es_migrate: {step: "{{ __migrate_task.step }}"}
  when: inventory_hostname in __migrate_task.hosts
  ignore_unreachable: "{{ __migrate_task.guarded }}" # a step without a result counts as failed
