# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_version: 22.10.5
    eventstore_cluster_dns: cluster1.eventstore.local
    eventstore_certificates: /run/lab-hosts/certificates
    eventstore_admin_password: changeit
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
