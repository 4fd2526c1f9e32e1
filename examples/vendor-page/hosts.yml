# SPDX-License-Identifier: GPL-3.0-or-later
# Example 1 of the vendor's page "Setting up a Cluster with Manager Nodes": three Windows machines. The Windows guide explains it.
#   ansible-playbook eventstore.cluster.render -i examples/vendor-page -e render_directory=/tmp/review
#   ansible-playbook eventstore.cluster.site -i examples/vendor-page --ask-pass -J
---
eventstore:
  vars:
    ansible_connection: winrm # needs pywinrm on the controller
    ansible_port: 5985 # a fresh server listens here, and NTLM encrypts the messages
    ansible_winrm_transport: ntlm
    ansible_user: Administrator # no ansible_become

    eventstore_version: 3.4.0
    eventstore_archive: files/EventStore-3.4.0.zip # the commercial one, which has the manager
    # Replace the zeros with the output of sha256sum.
    eventstore_archive_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000000
    eventstore_cluster_dns: cluster1.eventstore.local # an A record for each machine; or eventstore_discovery: seeds
    eventstore_firewall_clients: [192.168.1.0/24] # the clients and the controller
    eventstore_admin_password: "{{ vault_admin_password }}" # Windows hosts keep no generated one
    eventstore_config_dir: c:\EventStore-Config
    eventstore_data_dir: d:\es-data # change these two on a server without a drive d:
    eventstore_manager_log_dir: d:\manager-log
  hosts:
    node1: {ansible_host: 192.168.1.11}
    node2: {ansible_host: 192.168.1.12}
    node3: {ansible_host: 192.168.1.13}
