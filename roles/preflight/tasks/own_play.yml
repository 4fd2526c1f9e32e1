# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the play
  ansible.builtin.import_tasks: play.yml

- name: Plan the cluster and check the hosts
  ansible.builtin.import_tasks: checks.yml
  ignore_errors: false # the play may have it, and the next role would then deploy what was refused
