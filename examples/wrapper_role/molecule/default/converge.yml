# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Converge
  hosts: db
  gather_facts: false
  tasks:
    - name: Run the role
      ansible.builtin.include_role:
        name: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
