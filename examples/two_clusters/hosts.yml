# SPDX-License-Identifier: GPL-3.0-or-later
---
# Production and staging in one inventory. README.md has the commands.
eventstore:
  vars:
    ansible_become: true
    ansible_pipelining: true
    eventstore_version: 26.0.4
    eventstore_archive: "{{ inventory_dir }}/files/kurrentdb_{{ eventstore_version }}_amd64.deb"
    eventstore_archive_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000000 # replace with the output of sha256sum FILE
  children:
    production:
      vars:
        eventstore_cluster_name: orders
        eventstore_certificates: "{{ inventory_dir }}/certificates/orders"
        eventstore_admin_password: "{{ vault_production_password }}"
      hosts:
        es1: {ansible_host: 192.168.1.11}
        es2: {ansible_host: 192.168.1.12}
        es3: {ansible_host: 192.168.1.13}
    staging:
      vars:
        eventstore_cluster_name: staging
        eventstore_certificates: "{{ inventory_dir }}/certificates/staging"
        eventstore_admin_password: "{{ vault_staging_password }}"
      hosts:
        staging1: {ansible_host: 192.168.1.14}
