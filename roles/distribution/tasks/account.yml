# SPDX-License-Identifier: GPL-3.0-or-later
---
# Another name, for playbooks of earlier releases: the account is created with the software.
- name: Install the software of this host
  ansible.builtin.import_tasks: install.yml
