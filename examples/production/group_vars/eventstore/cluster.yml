# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore_cluster_name: orders
eventstore_version: 26.0.4 # a release with long-term support
eventstore_archive: "{{ inventory_dir }}/files/kurrentdb_{{ eventstore_version }}_amd64.deb"
eventstore_archive_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000000 # replace with the output of sha256sum FILE
eventstore_certificates: "{{ inventory_dir }}/certificates"
eventstore_database_options:
  RunProjections: All

eventstore_backup_schedule: "02:30 UTC"
eventstore_backup_dir: /var/backups/eventstore # use a different disk from the data
eventstore_backup_fetch: "{{ inventory_dir }}/backups" # the backup playbook saves a copy here
# To survive the loss of all hosts, upload each backup to a repository:
# eventstore_backup_repository: "store:backups"
# eventstore_backup_remotes: {store: {type: s3, provider: AWS, env_auth: true}}
# eventstore_backup_passphrase: "{{ vault_backup_passphrase }}"
eventstore_scavenge_schedule: "Sun *-*-1..7 04:00 UTC" # permanently removes deleted and expired events
eventstore_exporter_port: 9400

eventstore_admin_password: "{{ vault_admin_password }}"
eventstore_users:
  - {name: ops, password: "{{ vault_ops_password }}"}
  - {name: orders, password: "{{ vault_orders_password }}"}
eventstore_projections:
  - name: order-count
    file: projections/order_count.js
eventstore_subscriptions:
  - {stream: orders, group: invoicing}
