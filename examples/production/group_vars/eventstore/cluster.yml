# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore_cluster_name: orders
eventstore_version: 26.1.2
eventstore_discovery: seeds
eventstore_archive: "{{ inventory_dir }}/files/kurrentdb_{{ eventstore_version }}_amd64.deb"
eventstore_archive_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000000 # replace it with that of sha256sum FILE
eventstore_certificates: "{{ inventory_dir }}/certificates"
eventstore_database_options:
  RunProjections: All

eventstore_admin_password: "{{ vault_admin_password }}"
eventstore_users:
  - {name: ops, password: "{{ vault_ops_password }}"}
  - {name: orders, password: "{{ vault_orders_password }}"}
eventstore_projections:
  - name: order-count
    file: projections/order_count.js
eventstore_subscriptions:
  - {stream: orders, group: invoicing}
