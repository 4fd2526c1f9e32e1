# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the cluster
  ansible.builtin.import_playbook: ../shared/verify.yml
  vars:
    ansible_pipelining: true

- name: Verify that the deployment has left nothing behind
  hosts: eventstore
  gather_facts: false
  vars:
    ansible_pipelining: true # or these tasks would find their own files
  tasks:
    - name: No temporary directory of Ansible is left
      ansible.builtin.command: find / ( -path /proc -o -path /sys ) -prune -o -name ansible-tmp-* -print
      changed_when: false
      register: verify_left
      failed_when: verify_left.stdout != ''

    # The brackets keep this command from matching itself in the journal.
    - name: Only the service's environment file holds a secret
      ansible.builtin.command: grep -rls --devices=skip --exclude-dir=proc --exclude-dir=sys secret-o[f]- /
      changed_when: false
      register: verify_secrets
      failed_when: verify_secrets.stdout_lines != ['/etc/systemd/system/es-cluster1.env']
