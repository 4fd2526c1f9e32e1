# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take over this host
  block:
    - name: Update this host
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: update_machine
      vars:
        services_spare_leader: "{{ not rolling_last_turn | bool }}"
  rescue:
    - name: Show the cluster, and stop the playbook
      ansible.builtin.import_tasks: patch_failed.yml
