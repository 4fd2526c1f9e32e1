# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1.
- name: End the play if no restart is pending
  ansible.builtin.meta: end_play
  when: __rolling_plan.wanted.values() | select | length == 0

- name: Restart this host if a restart is pending and it does not run the leader
  ansible.builtin.import_tasks: last.yml
  vars:
    rolling_services: "{{ __rolling_wanted if __rolling_turn else [] }}"
