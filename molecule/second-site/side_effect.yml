# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Move to the second site and back, lose the first, and get it back
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Do and check each part
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, tests.support.second_site, "{{ item }}"]
        chdir: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
      changed_when: true
      register: sites_parts
      loop: [drill, loss, return]
      loop_control:
        break_when: sites_parts is failed

    - name: Show what was seen
      ansible.builtin.debug:
        msg: "{{ sites_parts.results | map(attribute='stdout_lines') | flatten }}"
