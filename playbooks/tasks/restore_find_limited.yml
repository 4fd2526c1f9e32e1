# SPDX-License-Identifier: GPL-3.0-or-later
---
# In a delegated task, inventory_hostname stays that of the play's host, and a login that is made of it would reach that host.
- name: Resolve the logins of the hosts outside of --limit
  ansible.builtin.set_fact:
    "{{ item[1] }}": "{{ hostvars[item[0]][item[1]] }}" # noqa: var-naming[no-jinja] -- the names are those of Ansible's connections
  loop: "{{ __restore_others | product(__restore_others | map('extract', hostvars) | map('list') | flatten | unique | select('match', __restore_login)) }}"
  vars:
    __restore_login: ansible_\w*(host|addr|port|user|pass|password|args|key_file|interpreter|directory)$
  when: hostvars[item[0]][item[1]] is defined
  delegate_to: "{{ item[0] }}"
  delegate_facts: true
  run_once: true
  no_log: true # passwords are among them

- name: List the backups on the hosts outside of --limit
  eventstore.cluster.es_restore_step: {step: look, request: "{{ __restore_request }}"}
  loop: "{{ __restore_others }}"
  delegate_to: "{{ item }}"
  ignore_unreachable: true
  run_once: true
