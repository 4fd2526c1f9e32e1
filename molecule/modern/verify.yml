# SPDX-License-Identifier: GPL-3.0-or-later
# What differs from the clusters up to 5.x, seen with tools that the collection has no part in.
---
- name: Verify
  hosts: eventstore
  gather_facts: false
  vars:
    verify_url: "https://{{ eventstore_int_ip }}:2113"
    verify_certificates: /etc/eventstore/certs
  tasks:
    - name: The service runs, starts at boot, and has never been restarted
      ansible.builtin.command: systemctl show es-cluster1-database --property ActiveState,UnitFileState,NRestarts --value
      changed_when: false
      register: verify_service
      failed_when: verify_service.stdout_lines | sort != ['0', 'active', 'enabled']

    - name: The node listens at its two ports and nowhere else
      ansible.builtin.command: ss -Hltn
      changed_when: false
      register: verify_listen
      failed_when: verify_listen.stdout_lines | map('split') | map(attribute=3) | sort != [eventstore_int_ip ~ ':1112', eventstore_int_ip ~ ':2113']

    - name: Its account has a home to which the service writes, and cannot log in
      ansible.builtin.command: getent passwd eventstore
      changed_when: false
      register: verify_account
      failed_when: verify_account.stdout is not match('eventstore:x:[0-9]{3}:[0-9]{3}::/var/log/eventstore:/usr/sbin/nologin$')

    - name: The service can write there
      ansible.builtin.shell: |
        nsenter --mount --target "$(systemctl show es-cluster1-database --property MainPID --value)" \
          setpriv --reuid eventstore --regid eventstore --clear-groups touch /var/log/eventstore/x
        rm /var/log/eventstore/x
      changed_when: false

    - name: Only the services read the key
      ansible.builtin.command: find {{ verify_certificates }}/ -name node.key -user eventstore -perm 600
      changed_when: false
      register: verify_key
      failed_when: verify_key.stdout_lines | length != 1

    - name: Each node shows a certificate of the CA, for its own address
      ansible.builtin.command: curl --silent --show-error --fail --max-time 5 --cacert {{ verify_certificates }}/ca/ca.crt {{ verify_url }}/gossip
      changed_when: false
      register: verify_gossip
      failed_when: verify_states != ['Follower', 'Follower', 'Leader']
      vars:
        verify_states: "{{ (verify_gossip.stdout | from_json).members | selectattr('isAlive') | map(attribute='state') | sort }}"
