# SPDX-License-Identifier: GPL-3.0-or-later
---
# Before a stop or a reload: a node that another service runs would answer on as before, and the play would say that it is stopped or renewed.
- name: Collect the state of each host
  ansible.builtin.import_tasks: look.yml

- name: Check that no node runs outside the managed services
  eventstore.cluster.es_refuse:
    msg: "Nothing was changed:"
    problems: "{{ preflight_others }}"
  vars:
    preflight_looks: "{{ ansible_play_hosts | map('extract', hostvars, 'preflight_look') }}"
    preflight_harmless: "{{ preflight_looks | selectattr('has_other_node', 'defined') | rejectattr('has_other_node') }}" # Windows does not tell
    preflight_others: "{{ preflight_looks | reject('in', preflight_harmless) | map(attribute='problems') | flatten
      | selectattr('code', 'equalto', 'port-taken') + preflight_anywhere or preflight_pending }}"
    preflight_pending: "{{ preflight_plan | eventstore.cluster.es_pending_changes(__preflight_playbook, ansible_play_hosts, hostvars) }}"
    preflight_anywhere: "{{ preflight_looks | map(attribute='problems') | flatten | selectattr('code', 'in', ['other-cluster', 'log-deleted']) }}"
  when: preflight_others | length > 0
  run_once: true
