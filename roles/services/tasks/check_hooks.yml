# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, before the first stop. Where services_hooks.is_unfinished is true, the caller includes finish_hooks.yml once the host's nodes run.
- name: Check that the servers could start again
  eventstore.cluster.es_refuse:
    msg: Nothing was stopped.
    problems: "{{ preflight_look.start_faults }}"
  when:
    - preflight_look.start_faults | default([]) | length > 0
    - preflight_playbook | default('') in ['patch', 'rolling_restart'] # the others write the files before the start
    - services_has_turn | bool
  any_errors_fatal: true

- name: Check the hooks
  eventstore.cluster.es_hooks:
    kinds: "{{ services_hook_kinds | default(omit) }}"
    has_turn: "{{ services_has_turn }}"
    may_pause: "{{ services_may_pause | default(false) }}"
  when: eventstore_turn | default({}, true) | length > 0
  register: services_hooks
  any_errors_fatal: true
