# SPDX-License-Identifier: GPL-3.0-or-later
---
# Tests the collection on a real Windows host, which its authors did not have. Removes everything that it creates.
#   ansible-playbook eventstore.cluster.windows_live_check -i inventory -e windows_live_check=yes --limit HOST
# Reserves one URL, writes one file in C:\Windows\Temp, and unpacks a small archive there twice. Installs, starts and stops no service.
- name: Check that the inventory has hosts
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: windows_live_check
    check_plan: false

- name: Test the collection on a Windows host
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  become: false
  vars:
    live_url: http://127.0.0.1:39999/es-live-check/
    live_file: c:\Windows\Temp\es-live-check.esconfig
    live_home: c:\Windows\Temp\es-live-check-
    live_archive: es-live-check.zip
    live_checksum: sha256:19cff7def4b51cace9db5462dca7999336af6c5c3e82c646e502ead0bad21fd4
    live_program: es-live-check.txt
  tasks:
    - name: Require windows_live_check=yes
      eventstore.cluster.es_step:
        run: live_check.require_consent
        url: "{{ live_url }}"
        file: "{{ live_file }}"
        home: "{{ live_home }}"

    - name: Test each module, and undo its changes
      block:
        - name: Reserve a URL, twice
          eventstore.cluster.es_urlacl:
            url: "{{ live_url }}"
          loop: &twice [1, 2]
          register: live_reserved

        - name: Reserve the URL for another account
          eventstore.cluster.es_urlacl:
            url: "{{ live_url }}"
            user: Everyone
          register: live_replaced

        - name: Write a file, twice
          eventstore.cluster.es_watchdog:
            path: "{{ live_file }}"
            nodes: [[--config, 'c:\es-live-check\database.yaml']]
          loop: *twice
          register: live_written

        - name: Unpack an archive, twice
          eventstore.cluster.es_distribution:
            home: "{{ live_home }}1"
            src: "{{ live_archive }}"
            checksum: "{{ live_checksum }}"
            executable: "{{ live_program }}"
          loop: *twice
          register: live_unpacked

        - name: Unpack the archive to another directory, and keep one version
          eventstore.cluster.es_distribution:
            home: "{{ live_home }}2"
            src: "{{ live_archive }}"
            checksum: "{{ live_checksum }}"
            executable: "{{ live_program }}"
            keep_versions: 1
          register: live_kept

        - name: Check a service that does not exist
          eventstore.cluster.es_service:
            name: es-live-check
            kind: manager
            state: stopped
          register: live_service

        - name: Check the results
          ansible.builtin.assert:
            that:
              - live_reserved.results | map(attribute='changed') | list == [true, false]
              - live_written.results | map(attribute='changed') | list == [true, false]
              - live_unpacked.results | map(attribute='changed') | list == [true, false]
              - live_replaced is changed
              - live_kept.removed | map('lower') | list == [(live_home ~ '1') | lower]
              - live_service is not changed
              - live_service.status == 'not installed'
          when: not ansible_check_mode # which leaves out the changes that the second calls expect

      always:
        - name: Undo the changes
          block:
            - name: Remove the reservation
              eventstore.cluster.es_urlacl:
                url: "{{ live_url }}"
                state: absent
          always:
            - name: Remove the files
              block:
                - name: Remove the file
                  eventstore.cluster.es_watchdog:
                    path: "{{ live_file }}"
                    state: absent
              always:
                - name: Remove the unpacked archives
                  eventstore.cluster.es_distribution:
                    home: "{{ live_home }}{{ item }}"
                    state: absent
                  loop: *twice

    - name: Show the result
      eventstore.cluster.es_step: {run: live_check.show}
      run_once: true
