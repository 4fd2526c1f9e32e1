# SPDX-License-Identifier: GPL-3.0-or-later
---
# The inventory needs only the group eventstore with its hosts and their addresses.
# Put vault_admin_password and vault_ops_password into a vault beside this file: ansible-vault create group_vars/eventstore/vault.yml
ansible_become: true
ansible_pipelining: true
eventstore_cluster_name: orders
eventstore_version: 24.10.14
eventstore_archive: package # from the package repositories of the hosts; a URL needs eventstore_archive_checksum too
eventstore_certificates: certificates
eventstore_admin_password: "{{ vault_admin_password }}"
eventstore_users:
  - {name: ops, password: "{{ vault_ops_password }}"}
eventstore_turn:
  before: [tasks/drain.yml]
  after: [tasks/undrain.yml]
