# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the version and write its configuration next to the one in use
  when: __upgrade_waits
  block:
    - name: Unpack the software
      ansible.builtin.import_role:
        name: eventstore.cluster.distribution
        tasks_from: install

    - name: Install the certificates
      ansible.builtin.import_role:
        name: eventstore.cluster.certificates
        tasks_from: lay

    - name: Write the configuration
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: files
      vars:
        services_suffix: ".{{ __upgrade_version }}"
