# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Destroy
  hosts: db
  gather_facts: false
  tasks:
    - name: Stop the node
      ansible.builtin.include_role:
        name: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
        tasks_from: stop
      vars:
        stop_cluster: test

    - name: Delete its files
      ansible.builtin.file:
        path: "{{ test_directory }}"
        state: absent
