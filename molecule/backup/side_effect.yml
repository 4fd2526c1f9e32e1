# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Back up a node, and restore the cluster
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
  vars:
    backup_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    backup_play: >-
      ansible-playbook --inventory={{ backup_project }}/molecule/shared/inventory.yml
      --inventory={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/inventory.yml
    backup_password: "{{ hostvars.node1.eventstore_admin_password }}"
    backup_directory: /var/backups/eventstore/cluster1
    backup_fetched: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/backups"
  tasks:
    - name: Append an event
      ansible.builtin.uri: &append
        url: http://192.168.1.11:2113/streams/old
        url_username: admin
        url_password: "{{ backup_password }}"
        force_basic_auth: true
        method: POST
        headers: {Content-Type: application/vnd.eventstore.events+json}
        body: '[{"eventId": "5a1a8395-94ee-40c1-bf93-aa757b5887f8", "eventType": "test", "data": {}}]'
        status_code: 201

    - name: Back up a node
      ansible.builtin.command: "{{ backup_play }} {{ backup_project }}/playbooks/backup.yml -e eventstore_backup_fetch={{ backup_fetched }}"
      changed_when: true
      register: backup_made

    - name: Start a node with the backup
      ansible.builtin.command: "{{ backup_play }} {{ backup_project }}/playbooks/backup_verify.yml"
      changed_when: true
      register: backup_verifyd
      failed_when: backup_verifyd.rc != 0 or backup_verifyd.stdout is not search('and the event /streams/')

    - name: Append another event
      ansible.builtin.uri:
        <<: *append
        url: http://192.168.1.11:2113/streams/new
        body: '[{"eventId": "6a1a8395-94ee-40c1-bf93-aa757b5887f8", "eventType": "test", "data": {}}]'

    - name: Restore the cluster with the backup that one machine has
      ansible.builtin.command: >-
        {{ backup_play }} {{ backup_project }}/playbooks/restore.yml -e backup_name={{ backup_made_name }} -e stop_cluster=cluster1
        -e eventstore_backup_fetch=/run/lab-hosts/on-the-way
      changed_when: true
      vars:
        backup_made_name: "{{ backup_made.stdout | regex_search(backup_directory ~ '/([^ \n]+)', '\\1') | first }}"

    - name: Every node has the event from before the backup, and not the one after it
      ansible.builtin.command: >-
        curl --silent --user admin:{{ backup_password }} --output /dev/null --write-out '%{http_code}\n' http://{{ item }}:2113/streams/old
        --next --silent --user admin:{{ backup_password }} --output /dev/null --write-out '%{http_code}\n' http://{{ item }}:2113/streams/new
      changed_when: false
      register: backup_read
      until: backup_read.stdout_lines == ['200', '404']
      retries: 10
      delay: 1
      loop: [192.168.1.11, 192.168.1.12, 192.168.1.13]

    - name: The data are those of the services' account, and the old ones are there, for root
      ansible.builtin.command: machine exec {{ item }} find /var/lib/eventstore -user root -printf '%f %m\n' -prune
      changed_when: false
      register: backup_owned
      failed_when: backup_owned.stdout is not match('^before-restore-[0-9TZ]+ 700\nbefore-restore-[0-9TZ]+ 700$')
      loop: [node1, node2, node3]

    - name: Scavenge the nodes
      ansible.builtin.command: "{{ backup_play }} {{ backup_project }}/playbooks/scavenge.yml"
      changed_when: true

    - name: The next deployment has nothing to do
      ansible.builtin.command: "{{ backup_play }} {{ backup_project }}/playbooks/site.yml"
      changed_when: false
      register: backup_site
      failed_when: backup_site.rc != 0 or backup_site.stdout is search('changed=[1-9]')
