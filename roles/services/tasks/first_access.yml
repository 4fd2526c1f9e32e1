# SPDX-License-Identifier: GPL-3.0-or-later
---
# An include, for the same reason as in plan.yml.
- name: Set the passwords and users of a new cluster, if it has quorum
  ansible.builtin.include_tasks: access.yml
  vars:
    __services_only_first: true
  when: services_state != 'stopped'
