# SPDX-License-Identifier: GPL-3.0-or-later
---
eventstore:
  vars:
    eventstore_version: 24.10.4
    eventstore_cluster_dns: cluster1.eventstore.local
    eventstore_admin_password: "" # this scenario has the real defaults
    eventstore_exporter_port: 9113
    eventstore_backup_schedule: "*:*:00" # each minute
    eventstore_backup_send: test -e /srv/network && cp -r "$BACKUP" /srv/away
    eventstore_backup_receive: cp -r "/srv/away/$NAME/." "$BACKUP"
    eventstore_backup_list: "[ ! -d /srv/away ] || ls /srv/away"
  hosts:
    node1: {eventstore_int_ip: 192.168.1.11}
    node2: {eventstore_int_ip: 192.168.1.12}
    node3: {eventstore_int_ip: 192.168.1.13}
