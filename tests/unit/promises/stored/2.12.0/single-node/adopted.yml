# Made from the running cluster. Not known, to be checked by you:
# - eventstore_archive and its checksum: take_over does not need them, but the next upgrade does
---
eventstore:
  vars:
    eventstore_cluster_mode: nodes
    eventstore_config_dir: /etc/es-orders
    eventstore_discovery: seeds
    eventstore_version: 4.1.4
    eventstore_cluster_name: orders
    eventstore_log_dir: /var/log/eventstore
    eventstore_ext_ip: 0.0.0.0
    eventstore_database_options:
      RunProjections: None
  hosts:
    es1:
      eventstore_int_ip: 192.0.2.11
      ansible_host: 192.0.2.11
