# SPDX-License-Identifier: GPL-3.0-or-later
---
packaged:
  vars:
    eventstore_int_ip: "{{ ansible_host }}" # where the machine is made
    packaged_version: 26.1.0
    packaged_next: [26.1.1]
    packaged_tls: false
    packaged_slips: true
    packaged_changes: true # adopt copies no variable that it does not know
    packaged_options: {Db: /var/lib/kurrentdb, Index: /var/lib/kurrentdb/index, Log: /var/log/kurrentdb, EnableAtomPubOverHttp: true, RunProjections: None}
    packaged_environment:
      KURRENTDB_TELEMETRY_OPTOUT: "true"
      LAB_STOPPING_WITH_CLIENTS_S: 8 # as measured, with clients connected over gRPC
  hosts:
    n1: {ansible_host: 192.168.1.11}
    n2: {ansible_host: 192.168.1.12}
    n3:
      ansible_host: 192.168.1.13
      packaged_node: {Db: /data/kdb, Index: /data/kdb/index}
      packaged_drop_in: |
        ExecStart=
        ExecStart=/usr/bin/kurrentd --stream-info-cache-capacity 50000

eventstore:
  children:
    packaged:
