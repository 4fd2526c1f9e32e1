# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Change the size of the cluster
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ scale_project }}"
  vars:
    scale_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    scale_scenario: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}"
    scale_play: >-
      ansible-playbook --inventory={{ scale_project }}/molecule/shared/inventory.yml --inventory={{ scale_scenario }}/inventory.yml
    scale_client: python3 -m tests.support.writer --login /run/lab-hosts/login.json
    scale_log: /run/lab-hosts/acknowledged.txt
    scale_nodes: 192.168.1.11:2113 192.168.1.12:2113 192.168.1.13:2113
  tasks:
    - name: Get the generated login
      ansible.builtin.import_tasks: ../shared/login.yml
      vars:
        login_play: "{{ scale_play }}"

    - name: Append events all the time
      ansible.builtin.shell: |
        {{ scale_client }} append {{ scale_log }} {{ scale_nodes }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: scale_writer

    - name: Three nodes become five
      ansible.builtin.command: "{{ scale_play }} --inventory={{ scale_scenario }}/larger.yml {{ scale_project }}/playbooks/scale.yml"
      changed_when: true

    - name: Every node counts five
      ansible.builtin.command: >-
        machine exec {{ item }} grep -x 'ClusterSize: 5' /etc/eventstore/database.yaml
      changed_when: false
      loop: "{{ groups.eventstore }}"

    - name: Four nodes follow one leader
      ansible.builtin.command: curl --silent --fail http://192.168.1.15:2113/gossip?format=json
      changed_when: false
      register: scale_gossip
      until: scale_alive == ['Master', 'Slave', 'Slave', 'Slave', 'Slave']
      retries: 20
      delay: 1
      vars:
        scale_alive: "{{ (scale_gossip.stdout | from_json).members | selectattr('isAlive') | map(attribute='state') | reject('eq', 'Manager') | sort }}"

    - name: Two of them leave
      ansible.builtin.command: "{{ scale_play }} {{ scale_project }}/playbooks/scale.yml -e stop_cluster=cluster1"
      changed_when: true

    - name: Their services are gone, and cannot come back with the machine
      ansible.builtin.command: machine exec {{ item }} systemctl list-unit-files --plain --no-legend es-*
      changed_when: false
      register: scale_units
      failed_when: scale_units.stdout != ''
      loop: [node4, node5]

    - name: They no longer have the generated secrets
      ansible.builtin.command: machine exec {{ item }} find /etc/eventstore /var/lib/eventstore -name cluster.secrets
      changed_when: false
      register: scale_secrets
      failed_when: scale_secrets.rc != 0 or scale_secrets.stdout != ''
      loop: [node4, node5]

    - name: A machine that has left, and serves another cluster, keeps the settings of that cluster's timers
      ansible.builtin.shell: |
        machine exec node1 cat /etc/systemd/system/es-cluster1.service |
          machine exec node4 sh -c 'cat >/etc/systemd/system/es-other.service && echo {} >/etc/eventstore/jobs.json'
        {{ scale_play }} {{ scale_project }}/playbooks/scale.yml && machine exec node4 cat /etc/eventstore/jobs.json
      changed_when: true

    - name: Stop appending
      ansible.builtin.command: kill {{ scale_writer.stdout }}
      changed_when: true

    - name: Nothing that was acknowledged is lost, on any node
      ansible.builtin.command: "{{ scale_client }} check {{ scale_log }} {{ scale_nodes }}"
      changed_when: false
      register: scale_check
      until: scale_check is succeeded # the last event reaches the followers a moment after it was acknowledged
      retries: 5
      delay: 1

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ scale_play }} {{ scale_project }}/playbooks/site.yml"
      changed_when: true
      register: scale_again
      failed_when: scale_again.rc != 0 or scale_again.stdout is search('changed=[1-9]')
