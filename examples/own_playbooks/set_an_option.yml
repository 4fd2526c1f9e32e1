# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set an option on an existing cluster
  hosts: eventstore
  become: true
  gather_facts: false
  tasks:
    - name: Set the option, and keep all others
      eventstore.cluster.es_config:
        path: /etc/kurrentdb/kurrentdb.conf
        kind: database
        version: 26.0.3
        exclusive: false
        options: {StatsPeriodSec: 60}
      notify: Restart KurrentDB
  handlers:
    - name: Restart KurrentDB
      eventstore.cluster.es_service: {name: kurrentdb, state: restarted}
