# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks.py: the tasks of a plain role, with built-in modules only and without any check of the quorum.
# Each tag is the job that it is compared with.
- name: Deploy the nodes
  hosts: eventstore
  gather_facts: false
  tags: [first_site, site, apply]
  tasks:
    - name: Create the account
      ansible.builtin.user: {name: eventstore, system: true, create_home: false, shell: /usr/sbin/nologin}

    - name: Create the directories
      ansible.builtin.file: {path: "{{ item }}", state: directory, owner: eventstore, mode: "0750"}
      loop: [/etc/eventstore/certs/ca, /var/lib/eventstore, /var/log/eventstore]

    - name: Unpack the server
      ansible.builtin.unarchive: &unpack
        src: "{{ eventstore_archive }}"
        dest: /opt
        creates: /opt/EventStore-Lab-v{{ eventstore_version }}/eventstored

    - name: Copy the certificates
      ansible.builtin.copy:
        src: "{{ inventory_dir }}/{{ item | basename }}"
        dest: /etc/eventstore/certs/{{ item }}
        owner: eventstore
        mode: "0600"
      loop: [ca/ca.crt, node.crt, node.key]

    - name: Write the configuration
      ansible.builtin.template: {src: database.yaml.j2, dest: /etc/eventstore/database.yaml, mode: "0644"}

    - name: Write the unit
      ansible.builtin.template: &unit {src: eventstore.service.j2, dest: /etc/systemd/system/eventstore.service, mode: "0644"}

    - name: Start the node
      ansible.builtin.systemd_service: {name: eventstore, state: started, enabled: true}

    - name: Wait for the node
      ansible.builtin.uri: &live
        url: https://{{ ansible_host }}:2113/health/live
        ca_path: /etc/eventstore/certs/ca/ca.crt
        status_code: 204
      register: answer
      until: answer.status == 204
      retries: 60
      delay: 1

- name: Upgrade or restart one node at a time
  hosts: eventstore
  gather_facts: false
  serial: 1
  tasks:
    - name: Unpack the server
      ansible.builtin.unarchive: *unpack
      tags: rolling_upgrade

    - name: Write the unit
      ansible.builtin.template: *unit
      register: unit
      tags: rolling_upgrade

    - name: Restart the node
      ansible.builtin.systemd_service: {name: eventstore, state: restarted, daemon_reload: "{{ unit is defined }}"}
      tags: &restarts [rolling_upgrade, rolling_restart, es_service_restart]

    - name: Wait for the node
      ansible.builtin.uri: *live
      register: answer
      until: answer.status == 204
      retries: 60
      delay: 1
      tags: *restarts

- name: Use one built-in module
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Write a configuration file
      ansible.builtin.template: {src: database.yaml.j2, dest: /etc/eventstore/bench.yaml, mode: "0644"}
      tags: es_config

    - name: List a node for a manager
      ansible.builtin.lineinfile: {path: /etc/eventstore/bench.esconfig, line: --config /etc/eventstore/bench.yaml, create: true, mode: "0644"}
      tags: es_watchdog

    - name: Start the running node
      ansible.builtin.systemd_service: {name: eventstore, state: started}
      tags: es_service

    - name: Ask each node
      ansible.builtin.uri: {url: "https://{{ ansible_host }}:2113/gossip", ca_path: /etc/eventstore/certs/ca/ca.crt}
      tags: es_gossip_facts
