# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows the certificate of each machine, how many days it is still valid, and which nodes accept it. Changes no machine.
#   -e new_ca=true          first creates a CA in eventstore_certificates if there is none; site then signs with it
#   -e new_authority=true   the former name of new_ca
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: certificates

- name: Show the certificates of the cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Create a CA if there is none
      eventstore.cluster.es_certificates:
        state: authority
      when: lookup('eventstore.cluster.es_option', 'new_ca')
      register: certificates_authority
      run_once: true

    - name: Show the path of the CA
      eventstore.cluster.es_report:
        outcome: "{{ certificates_authority.msg.splitlines() }}"
      when: certificates_authority is not skipped
      run_once: true

    - name: Test the certificates against the running nodes
      eventstore.cluster.es_certificates:
        state: tried
      register: certificates_result

    - name: Show the certificates
      eventstore.cluster.es_report:
        outcome: "{{ ansible_play_hosts | eventstore.cluster.es_certificate_table(hostvars) }}"
      run_once: true
