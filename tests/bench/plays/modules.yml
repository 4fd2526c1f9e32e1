# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks.py, which chooses one task by its tag. plain.yml has the built-in modules under the same tags.
- name: Use one module of the collection
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Run the smallest module
      ansible.builtin.ping:
      tags: ping

    - name: Write a configuration file
      eventstore.cluster.es_config:
        path: /etc/eventstore/bench.yaml
        kind: database
        version: "{{ eventstore_version }}"
        exclusive: true
        options: {Db: /srv/bench, NodeIp: "{{ ansible_host }}", ReplicationIp: "{{ ansible_host }}", Insecure: true}
      tags: es_config

    - name: List a node for a manager
      eventstore.cluster.es_watchdog:
        path: /etc/eventstore/bench.esconfig
        nodes: [[--config, /etc/eventstore/bench.yaml]]
      tags: es_watchdog

    - name: Start the running node
      eventstore.cluster.es_service: {name: es-orders-database, state: started}
      tags: es_service

    - name: Restart the nodes, one at a time
      eventstore.cluster.es_service: {name: es-orders-database, state: restarted}
      tags: es_service_restart

    - name: Ask all nodes
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ (groups.eventstore | eventstore.cluster.es_plan(hostvars)).cluster }}"
      run_once: true # noqa: run-once[task]
      tags: es_gossip_facts
