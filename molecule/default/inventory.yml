# SPDX-License-Identifier: GPL-3.0-or-later
# Gives the scenario its own addresses and directory, so that it leaves the cluster of "make lab" alone.
---
eventstore:
  hosts:
    node1: {eventstore_int_ip: 127.0.227.11}
    node2: {eventstore_int_ip: 127.0.227.12}
    node3: {eventstore_int_ip: 127.0.227.13}

lab:
  vars:
    eventstore_admin_password: "" # this scenario has the real defaults
    eventstore_default_acl: {}
    lab_directory: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}/.lab/molecule"
    lab_nameserver: 127.0.227.10:15353
