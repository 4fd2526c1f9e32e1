# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Deploy staging
  ansible.builtin.import_playbook: eventstore.cluster.site
  vars:
    eventstore_inventory_group: staging
