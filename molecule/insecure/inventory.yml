# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_version: 24.10.4
    eventstore_tls: insecure
    eventstore_discovery: seeds
    eventstore_database_options: {EnableAtomPubOverHttp: true}
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
