# SPDX-License-Identifier: GPL-3.0-or-later
---
# The former name of playbook move_leader.
#   -e move_master_to=<host>      the former name of move_leader_to
- name: Make another node the leader
  ansible.builtin.import_playbook: move_leader.yml
