# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_version: 26.1.0
    eventstore_cluster_name: orders
    eventstore_discovery: seeds
    eventstore_certificates: /run/lab-hosts/certificates
    eventstore_admin_password: changeit
    eventstore_database_options: {EnableAtomPubOverHttp: true} # the events of the writers
  hosts:
    es1: {eventstore_int_ip: 192.168.1.11}
    es2: {eventstore_int_ip: 192.168.1.12}
    es3: {eventstore_int_ip: 192.168.1.13}
    es4: {eventstore_int_ip: 192.168.1.14, eventstore_role: read_only}
    es5: {eventstore_int_ip: 192.168.1.15, eventstore_role: read_only}
    es6: {eventstore_int_ip: 192.168.1.16, eventstore_role: read_only}
