# SPDX-License-Identifier: GPL-3.0-or-later
---
# Another name, for playbooks of earlier releases.
- name: Write the files and start the services of this host
  ansible.builtin.import_tasks: deploy.yml
