# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role.
- name: End the play if no restart is pending
  ansible.builtin.meta: end_play
  when: __rolling_plan.wanted.values() | select | length == 0

- name: Skip this machine if no restart is pending or it runs the leader
  ansible.builtin.meta: end_batch
  when: not __rolling_turn

- name: Work on this machine
  ansible.builtin.import_tasks: last.yml
