# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_user: deploy
ansible_ssh_common_args: -o ProxyJump=deploy@jump.example.test
ansible_become: true
ansible_pipelining: true
ansible_become_password: "{{ vault_sudo_password }}"
