# SPDX-License-Identifier: GPL-3.0-or-later
# Tasks for a scenario with generated secrets. login_play is its ansible-playbook with the inventories.
---
- name: Ask status for the commands that show the login
  ansible.builtin.command: >-
    {{ login_play }} {{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}/playbooks/status.yml -e status_fail=false
  environment: {ANSIBLE_FORCE_COLOR: "0"}
  changed_when: false
  register: login_status

- name: Run them, and keep the login for the clients
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, tests.support.logins, /run/lab-hosts/login.json]
    stdin: "{{ login_status.stdout }}"
  environment: {ANSIBLE_FORCE_COLOR: "0"}
  changed_when: true
