# SPDX-License-Identifier: GPL-3.0-or-later
---
# It needs the IP address of each host in ansible_host, admin_password, and in clients the networks of the clients and the controller.
- name: Deploy managers and nodes on three Windows hosts
  hosts: eventstore
  gather_facts: false
  vars:
    addresses: "{{ groups.eventstore | sort | map('extract', hostvars, 'ansible_host') }}"
    endpoints: "{{ addresses | map('regex_replace', '$', ':2113') }}"
  tasks:
    - name: Require a password
      ansible.builtin.assert:
        that: admin_password | default('', true) not in ['', 'changeit']
        fail_msg: Set admin_password, for example in a vault. It replaces the default password of admin and ops.
        quiet: true

    - name: Configure the database node
      eventstore.cluster.es_config:
        path: c:\EventStore\database.yaml
        kind: database
        version: 3.4.0
        options:
          Db: d:\es-data
          Log: d:\es-log
          IntIp: "{{ ansible_host }}"
          ExtIp: "{{ ansible_host }}"
          ClusterSize: 3
          DiscoverViaDns: false
          GossipSeed: ["{{ ansible_host }}:30777"]

    - name: Configure the manager
      eventstore.cluster.es_config:
        path: c:\EventStore\manager.yaml
        kind: manager
        version: 3.4.0
        options:
          Log: d:\manager-log
          IntIp: "{{ ansible_host }}"
          ExtIp: "{{ ansible_host }}"
          DiscoverViaDns: false
          GossipSeed: "{{ addresses | reject('eq', ansible_host) | map('regex_replace', '$', ':30777') }}"
          EnableWatchdog: true
          WatchdogConfig: c:\EventStore\watchdog.esconfig

    - name: Tell the manager which node to start
      eventstore.cluster.es_watchdog:
        path: c:\EventStore\watchdog.esconfig
        nodes:
          - [--config, 'c:\EventStore\database.yaml']

    - name: Reserve the URLs of both
      eventstore.cluster.es_urlacl:
        urls:
          - http://{{ ansible_host }}:2112/
          - http://{{ ansible_host }}:2113/
          - http://{{ ansible_host }}:30777/
          - http://{{ ansible_host }}:30778/

    - name: Start the manager, which starts the node
      eventstore.cluster.es_service:
        name: es-cluster1
        kind: manager
        executable: c:\EventStore\3.4.0\EventStore.WindowsManager.exe
        config: c:\EventStore\manager.yaml
        firewall_peers: "{{ addresses }}"
        firewall_clients: "{{ clients }}"

    - name: Wait until the cluster is healthy
      eventstore.cluster.es_gossip_facts:
        endpoints: "{{ endpoints }}"
        cluster_size: 3
        until: healthy
      run_once: true

    - name: Replace the default passwords
      eventstore.cluster.es_user:
        endpoints: "{{ endpoints }}"
        password: "{{ admin_password }}"
        users: [{name: ops, password: "{{ admin_password }}"}]
      run_once: true

    - name: Admit only administrators to the streams # add the users or groups of your applications to each list
      eventstore.cluster.es_default_acl:
        endpoints: "{{ endpoints }}"
        password: "{{ admin_password }}"
        user_streams: {read: [], write: [], delete: [], read_metadata: [], write_metadata: []}
      run_once: true
