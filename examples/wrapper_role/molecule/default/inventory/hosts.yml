# SPDX-License-Identifier: GPL-3.0-or-later
# One node on this computer, which needs neither root nor systemd. To test on containers or virtual machines, list them here instead.
---
db:
  hosts:
    es1: {eventstore_int_ip: 127.0.0.21}
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    test_directory: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/{{ inventory_hostname }}"
    eventstore_cluster_name: test
    eventstore_archive: "{{ lookup('ansible.builtin.env', 'SERVER_ARCHIVE') }}"
    eventstore_archive_checksum: "sha256:{{ lookup('ansible.builtin.env', 'SERVER_SHA256') }}"
    eventstore_tls: insecure
    eventstore_service_provider: process
    eventstore_root: "{{ test_directory }}/software"
    eventstore_config_dir: "{{ test_directory }}/config"
    eventstore_data_dir: "{{ test_directory }}/data"
    eventstore_log_dir: "{{ test_directory }}/log"
    eventstore_run_dir: "{{ test_directory }}/run"
