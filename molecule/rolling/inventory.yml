# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_admin_password: "" # this scenario has the real defaults
    eventstore_default_acl: {}
    eventstore_version: 4.0.3
    eventstore_cluster_dns: cluster1.eventstore.local
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
