# SPDX-License-Identifier: GPL-3.0-or-later
---
# Before the first stop of a playbook that starts the servers with the files that they have now. services_stopping: the hosts that have a turn.
- name: Check that the servers could start again
  eventstore.cluster.es_refuse:
    msg: "Nothing was stopped, because of problems on {{ __services_faulty | join(', ') }}."
    problems: "{{ __services_faulty | map('extract', hostvars, ['preflight_look', 'start_faults']) | flatten }}"
  vars:
    __services_faulty: "{{ services_stopping | map('extract', hostvars) | selectattr('preflight_look.start_faults', 'defined')
      | selectattr('preflight_look.start_faults') | map(attribute='inventory_hostname') }}"
  when: __services_faulty | length > 0
  run_once: true

- name: Check the hooks
  ansible.builtin.import_tasks: check_hooks.yml
