# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, before the first stop. Where services_hooks.is_unfinished is true, the caller includes finish_hooks.yml once the host's nodes run.
- name: Check the hooks
  eventstore.cluster.es_hooks:
    kinds: "{{ services_hook_kinds | default(omit) }}"
    has_turn: "{{ services_has_turn }}"
    may_pause: "{{ services_may_pause | default(false) }}"
  when: eventstore_turn | default({}, true) | length > 0
  register: services_hooks
  any_errors_fatal: true
