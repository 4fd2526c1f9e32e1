# SPDX-License-Identifier: GPL-3.0-or-later
---
expected_services: [es-cluster1-database]
expected_listen:
  - "{{ eventstore_int_ip }}:1112"
  - "{{ eventstore_int_ip }}:2113"
expected_files:
  /etc/eventstore/database.yaml: |
    ---
    Db: /var/lib/eventstore
    ReplicationIp: {{ eventstore_int_ip }}
    ReplicationPort: 1112
    NodeIp: {{ eventstore_int_ip }}
    NodePort: 2113
    Insecure: true
    StreamExistenceFilterSize: 0
    DiscoverViaDns: false
    GossipSeed: {{ expected_seeds[inventory_hostname] }}
    ClusterSize: 3
    Log: /var/log/eventstore
    EnableAtomPubOverHttp: true
expected_data: [/var/lib/eventstore]
expected_lock_in_tmp: true
expected_clients: ["{{ eventstore_int_ip }}:2113"]
expected_alive: [Follower, Follower, Leader]
expected_seeds:
  node1: "['192.168.1.12:2113', '192.168.1.13:2113']"
  node2: "['192.168.1.11:2113', '192.168.1.13:2113']"
  node3: "['192.168.1.11:2113', '192.168.1.12:2113']"
