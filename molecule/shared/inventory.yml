# SPDX-License-Identifier: GPL-3.0-or-later
# What the machines of all scenarios have in common.
---
eventstore:
  vars:
    ansible_connection: lab_machine
    ansible_lab_machine_directory: "/run/lab-hosts/{{ inventory_hostname }}"
    ansible_python_interpreter: /usr/bin/python3
    eventstore_version: 3.4.0
    eventstore_archive: "/run/lab-hosts/archive/EventStore-Lab-v{{ eventstore_version }}.zip"
    eventstore_archive_checksum: "sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') }}"
    # The checks use the default password, or none. The scenario "default" has the real defaults.
    eventstore_admin_password: changeit
    eventstore_default_acl: "{{ lab_open_acl if eventstore_version | string is version('23.6', '<') and eventstore_tls | default('') != 'insecure' else {} }}"
    lab_open_acl: {user_streams: {read: [$all], write: [$all], delete: [$all], read_metadata: [$all], write_metadata: [$all]}}
ungrouped:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
