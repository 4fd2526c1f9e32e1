# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify
  hosts: db
  gather_facts: false
  tasks:
    - name: Check that the node is the leader
      ansible.builtin.uri:
        url: "http://{{ eventstore_int_ip }}:2113/info"
        use_proxy: false
      register: info
      failed_when: info.json.state != 'leader'

    - name: Check that the node has the role's option
      ansible.builtin.slurp:
        src: "{{ eventstore_config_dir }}/database.yaml"
      register: config
      failed_when: (config.content | b64decode | from_yaml).StatsPeriodSec != 60
