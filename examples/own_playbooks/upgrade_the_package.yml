# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Upgrade the package, one host at a time
  hosts: eventstore
  become: true
  gather_facts: false
  serial: 1
  vars:
    version: 26.0.4
    package: kurrentdb_{{ version }}_amd64.deb
  tasks:
    - name: Read the installed version
      ansible.builtin.command: dpkg-query --show --showformat=${Version} kurrentdb
      register: installed
      changed_when: false
      check_mode: false

    - name: Replace the package
      when: installed.stdout != version
      block:
        - name: Copy the package
          ansible.builtin.copy:
            src: "{{ package }}"
            dest: /root/
            mode: "0600"

        - name: Stop the node, if the cluster can spare it
          eventstore.cluster.es_service: {name: kurrentdb, state: stopped}

        - name: Install the package, and keep the configuration
          ansible.builtin.command: dpkg --force-confold --install /root/{{ package }}
          changed_when: true

    - name: Start the node, and wait until it has caught up
      eventstore.cluster.es_service: {name: kurrentdb, state: started}
