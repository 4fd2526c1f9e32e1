# SPDX-License-Identifier: GPL-3.0-or-later
---
# The former name of playbook backup_verify.
#   -e backup_name=<name>      another backup than the newest
#   -e backup_timeout=<s>      for a large database, which opens slowly (default: 900)
- name: Verify backups
  ansible.builtin.import_playbook: backup_verify.yml
