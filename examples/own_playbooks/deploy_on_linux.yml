# SPDX-License-Identifier: GPL-3.0-or-later
---
# It needs root, the IP address of each host in ansible_host, admin_password, and -e archive=FILE -e checksum=sha256:DIGEST for the server.
- name: Deploy managers and nodes on three Linux hosts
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

    - name: Create the account
      ansible.builtin.user:
        name: eventstore
        system: true
        create_home: false

    - name: Install the server and the built-in manager, and create their directories
      eventstore.cluster.es_distribution:
        src: "{{ archive }}"
        checksum: "{{ checksum }}"
        home: /opt/eventstore/3.4.0
        programs:
          - src: "{{ lookup('eventstore.cluster.es_manager') }}"
            dest: /opt/eventstore/es-manager.pyz
        config_dir: /etc/eventstore
        directories: [/var/lib/eventstore, /var/log/eventstore, /var/log/eventstore/manager]
        owner: eventstore

    - name: Configure the database node
      eventstore.cluster.es_config:
        path: /etc/eventstore/database.yaml
        kind: database
        version: 3.4.0
        options:
          Db: /var/lib/eventstore
          Log: /var/log/eventstore
          IntIp: "{{ ansible_host }}"
          ExtIp: "{{ ansible_host }}"
          ClusterSize: 3
          DiscoverViaDns: false
          GossipSeed: ["{{ ansible_host }}:30777"]

    - name: Configure the manager
      eventstore.cluster.es_config:
        path: /etc/eventstore/manager.yaml
        kind: manager
        version: 3.4.0
        options:
          Log: /var/log/eventstore/manager
          IntIp: "{{ ansible_host }}"
          ExtIp: "{{ ansible_host }}"
          DiscoverViaDns: false
          GossipSeed: "{{ addresses | reject('eq', ansible_host) | map('regex_replace', '$', ':30777') }}"
          EnableWatchdog: true
          WatchdogConfig: /etc/eventstore/watchdog.esconfig

    - name: Tell the manager which node to start
      eventstore.cluster.es_watchdog:
        path: /etc/eventstore/watchdog.esconfig
        nodes:
          - [--config, /etc/eventstore/database.yaml]

    - name: Start the manager, which starts the node
      eventstore.cluster.es_service:
        name: es-cluster1
        kind: manager
        executable: /opt/eventstore/es-manager.pyz
        config: /etc/eventstore/manager.yaml
        arguments: [--node-executable, /opt/eventstore/3.4.0/eventstored]
        user: eventstore
        writable: [/var/lib/eventstore, /var/log/eventstore]
        firewall_peers: "{{ addresses }}"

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
