# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Deploy production
  ansible.builtin.import_playbook: eventstore.cluster.site
  vars:
    eventstore_inventory_group: production
