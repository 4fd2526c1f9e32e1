# Made from the running cluster. Not known, to be checked by you:
# - spare: no server was found here, and the inventory leaves the host out
# - eventstore_archive and its checksum: without them site installs no software, and an upgrade needs them
# - eventstore_certificates: where this computer has the CA and the hosts' certificates
# - If you use another inventory with this one, remove spare from its group db
---
eventstore:
  hosts:
    es1: {}
    es2: {}
    es3: {}
db:
  vars:
    ansible_group_priority: 2
    eventstore_version: 24.10.14
    eventstore_cluster_name: orders
  hosts:
    es1:
      eventstore_int_ip: 192.168.1.11
    es2:
      eventstore_int_ip: 192.168.1.12
    es3:
      eventstore_int_ip: 192.168.1.13
