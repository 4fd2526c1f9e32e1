# Made from the running cluster. Not known, to be checked by you:
# - node2: EVENTSTORE_CACHED_CHUNKS is a system environment variable, and overrides the inventory until you remove it
# - node3: EVENTSTORE_INDEX is a system environment variable, and overrides the inventory until you remove it
# - eventstore_archive and its checksum: without them site installs no software, and an upgrade needs them
---
eventstore:
  children:
    old:
      vars:
        ansible_connection: winrm
        eventstore_discovery: seeds
        eventstore_version: 3.4.0
        eventstore_cluster_name: orders
      hosts:
        node1:
          eventstore_int_ip: 192.0.2.11
          eventstore_config_dir: C:\My Files
          eventstore_program_dirs:
            3.4.0: D:\Program Files\Event Store
          eventstore_manager_log_dir: D:/MANAGER-LOG
          eventstore_manager_config: C:\My Files\Manager.yml
          eventstore_watchdog_config: d:\es\nodes.txt
          eventstore_start_at_boot: false
          eventstore_log_dir: d:\es-Log
          eventstore_nodes:
          - name: CONFIG
            data_dir: D:\Program Files\Event Store\data
            int_tcp_port: 1112
            ext_tcp_port: 1113
            ext_http_port: 2113
            config: D:\ES\NODE\CONFIG.CONF
            options:
              CachedChunks: 4
          eventstore_service_name: es-node1
          eventstore_manager_options:
            GossipSeed:
            - 192.0.2.13:30777
            - 192.0.2.12:30777
            - 192.0.2.11:30777
          ansible_host: 192.0.2.11
        node2:
          eventstore_int_ip: 192.0.2.12
          eventstore_config_dir: c:\my files
          eventstore_program_dirs:
            3.4.0: D:\Program Files\Event Store
          eventstore_manager_log_dir: ''
          eventstore_manager_config: c:\my files\manager.yml
          eventstore_watchdog_config: D:\ES\NODES.TXT
          eventstore_nodes:
          - name: config
            data_dir: c:\Event Store Data
            int_tcp_port: 1112
            int_http_port: 2112
            ext_tcp_port: 1113
            ext_http_port: 2113
            config: D:\es\node\config.conf
            arguments:
            - --ext-tcp-port=1113
            - --discover-via-dns=False
            - --ext-ip=192.0.2.12
            options:
              CachedChunks: 4
          eventstore_service_name: es-node2
          eventstore_manager_options:
            GossipSeed:
            - 192.0.2.11:30777
            - 192.0.2.13:30777
            - 192.0.2.12:30777
          ansible_host: 192.0.2.12
        node3:
          eventstore_int_ip: 192.0.2.13
          eventstore_config_dir: c:\my files
          eventstore_program_dirs:
            3.4.0: D:\Program Files\Event Store
          eventstore_manager_log_dir: d:\manager-log\
          eventstore_manager_config: c:\my files\manager.yml
          eventstore_watchdog_config: d:\es\nodes.txt
          eventstore_nodes:
          - name: CONFIG
            data_dir: c:\Event Store Data
            ext_http_port: 2113
            config: D:\ES\NODE\CONFIG.CONF
            options:
              CachedChunks: 4
              Index: d:\es-Index
          eventstore_service_name: es-node3
          eventstore_manager_options:
            GossipSeed:
            - 192.0.2.12:30777
            - 192.0.2.11:30777
            - 192.0.2.13:30777
          ansible_host: 192.0.2.13
