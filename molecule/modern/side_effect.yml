# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Live through what happens to a cluster in some years
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ modern_project }}"
  vars:
    modern_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    modern_play: >-
      ansible-playbook --inventory={{ modern_project }}/molecule/shared/inventory.yml
      --inventory={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/inventory.yml {{ modern_project }}/playbooks
    modern_authorities: "{{ hostvars.node1.eventstore_certificates }}/ca"
    modern_addresses: "{{ groups.eventstore | map('extract', hostvars, 'eventstore_int_ip') }}"
    modern_versions: [23.10.6, 24.10.4, 26.1.0]
    modern_watched: /run/lab-hosts/watched.json
    # Only the leader says leader.
    modern_leader: |
      for address in {{ modern_addresses | join(' ') }}; do
        curl --silent --fail --cacert {{ modern_authorities }}/ca.crt "https://$address:2113/info" | grep --quiet '"leader"' && echo "$address"
      done
      true
  tasks:
    - name: Build the archives of the next versions
      ansible.builtin.command: >-
        {{ ansible_playbook_python }} {{ modern_project }}/lab/build --version={{ item }} --output=/run/lab-hosts/archive --python=/usr/bin/python3
      changed_when: true
      loop: "{{ modern_versions }}"

    - name: See who leads
      ansible.builtin.shell: "{{ modern_leader }}"
      changed_when: false
      register: modern_first
      failed_when: modern_first.stdout_lines | length != 1

    - name: Lose the key of the CA, and make a new one
      ansible.builtin.shell: |
        rm {{ modern_authorities }}/ca.key
        {{ modern_play }}/certificates.yml -e new_ca=true
      changed_when: true

    - name: Append events, and watch every node, all the time
      ansible.builtin.shell: |
        python3 -m tests.support.watcher {{ modern_watched }} --append --ca {{ modern_authorities }} \
          {{ modern_addresses | product([':2113']) | map('join') | join(' ') }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: modern_watcher

    - name: Replace the certificates by those of the new CA, and trust both
      ansible.builtin.command: "{{ modern_play }}/renew_certificates.yml"
      changed_when: true

    - name: Trust only the new one
      ansible.builtin.shell: |
        find {{ modern_authorities }} -name '*.crt' ! -name ca.crt -print -delete
        {{ modern_play }}/renew_certificates.yml
      changed_when: true

    - name: Make another node the leader
      ansible.builtin.command: "{{ modern_play }}/move_leader.yml"
      changed_when: true

    - name: Another one leads, with a certificate of the new CA
      ansible.builtin.shell: "{{ modern_leader }}"
      changed_when: false
      register: modern_second
      failed_when: modern_second.stdout_lines | length != 1 or modern_second.stdout == modern_first.stdout

    - name: Upgrade the cluster, one series after the other
      ansible.builtin.command: "{{ modern_play }}/rolling_upgrade.yml -e eventstore_version={{ item }} -e upgrade_accept={{ item }}"
      changed_when: true
      loop: "{{ modern_versions }}"

    - name: Every node runs the last version, with its names of the options
      ansible.builtin.shell: |
        machine exec {{ item }} grep -Ec '^(NodeIp|NodePort|ReplicationIp|ReplicationPort):' /etc/eventstore/database.yaml
        curl --silent --fail --cacert {{ modern_authorities }}/ca.crt https://{{ hostvars[item].eventstore_int_ip }}:2113/info
      changed_when: false
      register: modern_now
      failed_when: >-
        modern_now.rc != 0 or modern_now.stdout is not search('"esVersion": ?"26.1.0') or modern_now.stdout_lines[0] != '4'
      loop: "{{ groups.eventstore }}"

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ modern_play }}/site.yml -e eventstore_version={{ modern_versions | last }}"
      changed_when: true
      register: modern_again
      failed_when: modern_again.rc != 0 or modern_again.stdout is search('changed=[1-9]')

    - name: Stop appending and watching
      ansible.builtin.command: kill {{ modern_watcher.stdout }}
      changed_when: true

    - name: Never was more than one node down, and nothing that was acknowledged is lost
      ansible.builtin.command: cat {{ modern_watched }}
      changed_when: false
      register: modern_seen
      until: modern_seen.rc == 0
      retries: 50
      delay: 0.2
      failed_when: modern_seen.rc != 0 or modern_found.worst != 1 or modern_found.lost or modern_found.acknowledged < 100
      vars:
        modern_found: "{{ modern_seen.stdout | from_json }}"

    - name: Show what was seen
      ansible.builtin.debug:
        msg: "{{ modern_seen.stdout | from_json }}"
