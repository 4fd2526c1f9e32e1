# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Interrupt the deployment
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
  vars:
    interrupted_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    interrupted_play: >-
      ansible-playbook --inventory={{ interrupted_project }}/molecule/shared/inventory.yml
      --inventory={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/inventory.yml
    interrupted_site: "{{ interrupted_play }} {{ interrupted_project }}/playbooks/site.yml"
    # Whose power, and when: as soon as this is on its disk.
    interruptions:
      - {machine: node1, path: /opt/eventstore/.es_distribution-3.4.0}
      - {machine: node2, path: /etc/eventstore/database.yaml}
      - {machine: node3, path: /opt/eventstore/es-manager.pyz}
      - {machine: node1, path: /etc/systemd/system/es-cluster1.service}
      - {machine: node2, path: /var/lib/eventstore/writer.chk}
    # With SLICE (tests/support/slices.py), only one of them happens.
    interrupted_slice: "{{ lookup('ansible.builtin.env', 'SLICE') }}"
  tasks:
    - name: Cut a machine off from the others, as a firewall does
      ansible.builtin.command: machine cut node3
      changed_when: true

    - name: The deployment is refused
      ansible.builtin.command: "{{ interrupted_site }}"
      changed_when: true
      register: interrupted_refused
      failed_when: >-
        interrupted_refused.rc == 0
        or (interrupted_refused.stdout ~ interrupted_refused.stderr)
        is not search('peer-unreachable: node1, node2: 192.168.1.13:1112, 192.168.1.13:2112, 192.168.1.13:30777 of node3 ')
        or (interrupted_refused.stdout ~ interrupted_refused.stderr)
        is not search('peer-unreachable: node3: 192.168.1.11:1112, 192.168.1.11:2112, 192.168.1.11:30777 of node1 ')

    - name: Nothing was written
      ansible.builtin.command: machine exec {{ item }} ls /etc/eventstore /opt/eventstore
      changed_when: false
      register: interrupted_written
      failed_when: interrupted_written.rc == 0 or interrupted_written.stdout != ''
      loop: [node1, node2, node3]

    - name: Lose a machine's power
      ansible.builtin.include_tasks: interruption.yml
      loop: "{{ [interruptions[interrupted_slice | int % interruptions | length]] if interrupted_slice | string | length else interruptions }}"
      loop_control:
        loop_var: interruption
        label: "{{ interruption.machine }}: {{ interruption.path }}"

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ interrupted_site }}"
      changed_when: true
      register: interrupted_again
      failed_when: interrupted_again.rc != 0 or interrupted_again.stdout is search('changed=[1-9]')
