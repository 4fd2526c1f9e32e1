# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start what the lab's hosts need, where the inventory is the lab
  import_playbook: lab/prepare.yml

- name: Deploy the cluster
  import_playbook: playbooks/site.yml
