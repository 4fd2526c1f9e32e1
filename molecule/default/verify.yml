# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the cluster without the collection's modules
  hosts: eventstore
  gather_facts: false
  module_defaults:
    ansible.builtin.uri: {use_proxy: false, headers: {Accept: application/json}}
  vars:
    node_url: "http://{{ eventstore_int_ip }}:2113"
    node_login: "{{ lookup('ansible.builtin.file', eventstore_config_dir ~ '/cluster.secrets').splitlines() | first }}"
  tasks:
    - name: Check that each node sees three managers, a leader and two followers
      ansible.builtin.uri:
        url: "{{ node_url }}/gossip"
      register: gossip
      failed_when: >-
        gossip.json.members | selectattr('isAlive') | map(attribute='state') | sort
        != ['Manager', 'Manager', 'Manager', 'Master', 'Slave', 'Slave']

    - name: Check that each node refuses the default password
      ansible.builtin.uri:
        url: "{{ node_url }}/users/$current"
        headers: {Authorization: "Basic {{ (item ~ ':changeit') | b64encode }}"}
        status_code: 401
      loop: [admin, ops]

    - name: Check that each node refuses a client without a user
      ansible.builtin.uri:
        url: "{{ node_url }}/streams/orders"
        status_code: 401

    - name: Write an event to one node
      ansible.builtin.uri:
        <<: &login {url_username: admin, url_password: "{{ node_login.partition(':')[2] }}", force_basic_auth: true}
        url: "{{ node_url }}/streams/orders"
        method: POST
        headers: {Content-Type: application/vnd.eventstore.events+json}
        body_format: json
        body: [{eventId: "{{ 'molecule' | to_uuid }}", eventType: OrderPlaced, data: {}}]
        status_code: 201
      run_once: true

    - name: Read the event from each node
      ansible.builtin.uri:
        <<: *login
        url: "{{ node_url }}/streams/orders/0"
      register: event
      until: event.status == 200 and event.json.eventId == 'molecule' | to_uuid
      retries: 10
      delay: 1
