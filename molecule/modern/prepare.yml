# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make a CA
  hosts: localhost
  gather_facts: false
  vars:
    prepare_authority: "{{ hostvars[groups.eventstore | first].eventstore_certificates }}/ca"
  tasks:
    - name: Make its folder
      ansible.builtin.file:
        path: "{{ prepare_authority }}"
        state: directory
        mode: "0700"

    - name: Make its key and its certificate
      ansible.builtin.command:
        argv: [openssl, req, -x509, -newkey, "rsa:2048", -nodes, -days, "365", -subj, /CN=lab, -keyout, ca.key, -out, ca.crt]
        chdir: "{{ prepare_authority }}"
        creates: ca.crt

- name: Serve the cluster's name and build the archive
  ansible.builtin.import_playbook: ../shared/prepare.yml
