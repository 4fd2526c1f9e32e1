# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    # Up to 5.x, a backup may leave the hosts only if the inventory has the password.
    eventstore_admin_password: of-the-inventory
    eventstore_default_acl: {}
    eventstore_cluster_dns: cluster1.eventstore.local
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
