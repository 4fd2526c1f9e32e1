# SPDX-License-Identifier: GPL-3.0-or-later
# The vendor page's Example 1 as three machines on this computer, each with a different loopback address.
# A real inventory consists of the group "eventstore", without the group "lab".
---
eventstore:
  vars:
    eventstore_version: 3.4.0
    eventstore_cluster_dns: cluster1.eventstore.local
  hosts:
    node1: {eventstore_int_ip: 127.0.0.11}
    node2: {eventstore_int_ip: 127.0.0.12}
    node3: {eventstore_int_ip: 127.0.0.13}

lab:
  children:
    eventstore:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    # The lab is open, so that curl needs no secret. Without these lines, a cluster gets a generated password and serves no anonymous client.
    eventstore_admin_password: changeit
    eventstore_default_acl: "{{ lab_open_acl if eventstore_version | string is version('23.6', '<') and eventstore_tls | default('') != 'insecure' else {} }}"
    lab_open_acl: {user_streams: {read: [$all], write: [$all], delete: [$all], read_metadata: [$all], write_metadata: [$all]}}
    expose_test_node: true # without root, the node of backup_verify, clone or migrate gets no private network
    lab_directory: "{{ inventory_dir | dirname }}/.lab"
    lab_machine: "{{ lab_directory }}/{{ inventory_hostname }}"
    lab_nameserver: 127.0.0.10:15353
    eventstore_nameservers: ["{{ lab_nameserver }}"]
    eventstore_archive: "{{ lab_directory }}/EventStore-Lab-v{{ eventstore_version }}.zip"
    eventstore_archive_checksum: >-
      sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') if (eventstore_archive ~ '.sha256') is file
      else undef('The lab has no package of this version. Run: lab/build --version ' ~ eventstore_version ~ ' --output ' ~ lab_directory) }}
    eventstore_service_provider: process
    eventstore_root: "{{ lab_machine }}/software"
    eventstore_config_dir: "{{ lab_machine }}/config"
    eventstore_data_dir: "{{ lab_machine }}/data"
    eventstore_backup_dir: "{{ lab_machine }}/backups"
    eventstore_log_dir: "{{ lab_machine }}/log"
    eventstore_manager_log_dir: "{{ lab_machine }}/log/manager"
    eventstore_run_dir: "{{ lab_machine }}/run"
