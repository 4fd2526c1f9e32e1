# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create
  hosts: localhost
  gather_facts: false
  vars:
    create_addresses: "{{ groups.eventstore | map('extract', hostvars, 'eventstore_int_ip') }}"
    create_dns: 192.168.1.1:53
    create_environment:
      PYTHONPATH: "{{ lookup('ansible.builtin.env', 'LAB') }}/..:{{ lookup('ansible.builtin.env', 'LAB') }}/../collections"
      LAB_WINDOWS_PASSWORD: "{{ hostvars[groups.eventstore | first].ansible_password }}"
  tasks:
    - name: Give the box their addresses and the name server's
      ansible.builtin.command: ip address replace {{ item }}/32 dev lo
      changed_when: true
      loop: "{{ ['192.168.1.1'] + create_addresses }}"

    - name: Make the machines' folders
      ansible.builtin.file:
        path: /run/lab-windows/{{ item }}
        state: directory
        mode: "0755"
      loop: "{{ groups.eventstore }}"

    - name: Say what the machines are
      ansible.builtin.copy:
        content: "{{ {'name': item | upper, 'addresses': [hostvars[item].eventstore_int_ip], 'nameservers': [create_dns]} | to_json }}"
        dest: /run/lab-windows/{{ item }}/machine.json
        mode: "0644"
      loop: "{{ groups.eventstore }}"

    - name: Switch the machines on
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - tests.doubles.windows
          - --listen={{ hostvars[item].eventstore_int_ip }}:{{ hostvars[item].ansible_port }}
          - --drives=CD
          - --folder=/run/lab-windows/{{ item }}
      environment: "{{ create_environment }}"
      changed_when: true
      async: 3600
      poll: 0
      loop: "{{ groups.eventstore }}"

    - name: Serve the cluster's name
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - lab.dns
          - --listen={{ create_dns }}
          - --record={{ hostvars[groups.eventstore | first].eventstore_cluster_dns }}={{ create_addresses | join(',') }}
      environment: "{{ create_environment }}"
      changed_when: true
      async: 3600
      poll: 0

    - name: Wait until the machines answer
      ansible.builtin.wait_for:
        host: "{{ hostvars[item].eventstore_int_ip }}"
        port: "{{ hostvars[item].ansible_port }}"
        timeout: 60
      loop: "{{ groups.eventstore }}"
