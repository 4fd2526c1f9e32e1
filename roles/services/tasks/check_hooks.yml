# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, before the first stop. It is a task of this role because the hooks must be loaded where they will run.
# Where services_hooks.is_unfinished is true, the caller includes finish_hooks.yml once the host's nodes run.
- name: Check the hooks
  eventstore.cluster.es_step:
    run: hooks.check
    has_turn: "{{ services_has_turn | default(omit) }}"
    may_pause: "{{ services_may_pause | default(false) }}"
    updates: "{{ services_has_updates | default(false) }}"
  register: services_hooks
  any_errors_fatal: true
