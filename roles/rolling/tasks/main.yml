# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find pending restarts, unless already known
  ansible.builtin.include_tasks: check.yml
  when: services_results is undefined

- name: Finish the hooks of an earlier run, unless that is done
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: resume_hooks.yml
  when: services_hooks is undefined

- name: Restart this host if required, unless it must go last
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: in_turn
  vars:
    services_state: restarted
    services_redefine: [environment]
    services_only: "{{ __rolling_wanted if __rolling_turn else [] }}"

- name: Add the host that is left until last to the group rolling_last
  ansible.builtin.group_by:
    key: rolling_last
  changed_when: false
  when: __rolling_wanted | length > 0 and not __rolling_turn
