# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, before the first stop of a playbook that starts the servers with the files that they have now.
- name: Check that the servers could start again
  eventstore.cluster.es_refuse:
    msg: Nothing was stopped.
    problems: "{{ preflight_look.start_faults }}"
  when:
    - preflight_look.start_faults | default([]) | length > 0
    - services_has_turn | bool
  any_errors_fatal: true

- name: Check the hooks
  ansible.builtin.import_tasks: check_hooks.yml
