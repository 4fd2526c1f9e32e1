# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_admin_password: "" # this scenario has the real defaults
    eventstore_default_acl: {}
    eventstore_version: 4.1.4
    eventstore_discovery: seeds
    eventstore_backup_schedule: "*-02-29 03:00" # each timer knows the machines that have one
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
    node4: {eventstore_int_ip: 192.168.1.14, eventstore_leaving: true}
    node5: {eventstore_int_ip: 192.168.1.15, eventstore_leaving: true}
