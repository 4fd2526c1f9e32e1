# SPDX-License-Identifier: GPL-3.0-or-later
# Looks with tools that the collection has no part in. What is right for a scenario stands in its expected.yml.
---
- name: Verify
  hosts: eventstore
  gather_facts: false
  vars_files:
    - "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/expected.yml"
  tasks:
    - name: Nothing has failed on the machine
      ansible.builtin.command: systemctl is-system-running
      changed_when: false

    - name: Every service runs, starts at boot, and has never been restarted
      ansible.builtin.command: systemctl show {{ item }} --property ActiveState,SubState,UnitFileState,Restart,NRestarts,LimitNOFILE
      changed_when: false
      register: verify_service
      failed_when: (verify_service.stdout_lines | sort) != expected_service | sort
      loop: "{{ expected_services }}"
      vars:
        expected_service: [ActiveState=active, SubState=running, UnitFileState=enabled, Restart=always, NRestarts=0, LimitNOFILE=32768]

    - name: No other service of Event Store is there
      ansible.builtin.command: systemctl list-unit-files --plain --no-legend 'es-*'
      changed_when: false
      register: verify_units
      failed_when: verify_units.stdout_lines | map('split') | map('first') | sort != expected_services | map('regex_replace', '$', '.service') | sort

    - name: The processes listen where they should and nowhere else
      ansible.builtin.command: ss -Hltn
      changed_when: false
      register: verify_listen
      failed_when: verify_listen.stdout_lines | map('split') | map(attribute=3) | sort != expected_listen | sort

    - name: The files hold what the vendor's page says, byte by byte
      ansible.builtin.command: cat {{ item.key }}
      changed_when: false
      register: verify_file
      failed_when: verify_file.stdout != item.value.rstrip('\n')
      loop: "{{ expected_files | dict2items }}"
      loop_control:
        label: "{{ item.key }}"

    - name: There are no other files; everyone can read them, and only the owner can write
      ansible.builtin.command: find /etc/eventstore -mindepth 1 -printf '%p %u:%g %m\n'
      changed_when: false
      register: verify_modes
      failed_when: >-
        verify_modes.stdout_lines | sort != (expected_files | list + verify_notes + verify_histories + expected_markers | default([]))
        | map('regex_replace', '$', ' root:root 644') | sort
      vars: &notes
        verify_histories: "{{ verify_notes | map('regex_replace', '[.]data$', '.history') }}"
        verify_notes: "{{ expected_files | select('search', '[.]yaml$') | reject('search', '/manager[.]yaml$') | map('regex_replace', '$', '.data') }}"

    - name: A file next to each database node's configuration names its data directory
      ansible.builtin.command: cat {{ verify_notes | join(' ') }}
      changed_when: false
      register: verify_noted
      failed_when: verify_noted.stdout_lines | sort != expected_data | sort
      vars: *notes

    - name: What root reads belongs to root, and the services can only read it
      ansible.builtin.command: find /etc/eventstore /run/eventstore -maxdepth 0 ( ! -user root -o -perm /022 )
      changed_when: false
      register: verify_kept
      failed_when: verify_kept.rc != 0 or verify_kept.stdout != ''

    - name: The directories and what the services wrote are theirs, and closed to others
      ansible.builtin.command: >-
        find /run/eventstore /var/log/eventstore {{ expected_data | join(' ') }} ! -path /run/eventstore
        ( ! -user eventstore -o ! -group eventstore -o -perm /027 ! -path /var/lib/eventstore )
      changed_when: false
      register: verify_theirs
      failed_when: verify_theirs.rc != 0 or verify_theirs.stdout != ''

    - name: The software is not
      ansible.builtin.command: find /opt/eventstore ! -type l ( ! -user root -o ! -group root -o -perm /022 )
      changed_when: false
      register: verify_software
      failed_when: verify_software.rc != 0 or verify_software.stdout != ''

    - name: No one can log in with their account
      ansible.builtin.command: getent passwd eventstore
      changed_when: false
      register: verify_account
      failed_when: verify_account.stdout is not match('eventstore:x:[0-9]{3}:[0-9]{3}::/var/log/eventstore:/usr/sbin/nologin$')

    - name: Every process of a service runs under it and can get no other rights
      ansible.builtin.shell: |
        for pid in $(cat /sys/fs/cgroup/system.slice/es-*.service/cgroup.procs); do
          stat --format %U:%G /proc/$pid
          grep -E '^(CapPrm|CapBnd|NoNewPrivs)' /proc/$pid/status
        done
      changed_when: false
      register: verify_rights
      failed_when: >-
        verify_rights.stdout | split
        | symmetric_difference(['eventstore:eventstore', 'CapPrm:', 'CapBnd:', '0000000000000000', 'NoNewPrivs:', '1']) != []

    # As root, which may write everywhere: what says no is the service's own view of the disks.
    - name: Where it has no business it cannot write
      ansible.builtin.shell: |
        for pid in $(cat /sys/fs/cgroup/system.slice/es-*.service/cgroup.procs); do
          for directory in /etc/eventstore /etc/systemd/system /opt/eventstore /usr/bin /root /srv /var/lib /var/log; do
            nsenter --mount --target $pid touch $directory/x 2>&1 || true
          done
        done
      changed_when: false
      register: verify_closed
      failed_when: >-
        verify_closed.stdout_lines | select('search', 'Read-only file system') | length != 8 * (verify_rights.stdout_lines | length) / 4
        or verify_closed.stdout_lines | reject('search', 'Read-only file system') | length > 0

    - name: Nor does it share temporary files, but those in which the lock of a database can be
      ansible.builtin.shell: |
        echo others >/tmp/others
        for pid in $(cat /sys/fs/cgroup/system.slice/es-*.service/cgroup.procs); do nsenter --mount --target $pid ls -A /tmp /var/tmp; done
        rm /tmp/others
      changed_when: false
      register: verify_temporary
      failed_when: (verify_temporary.stdout is search('others')) != (expected_lock_in_tmp | default(false))

    - name: systemd rates what a service could do as little
      ansible.builtin.command: systemd-analyze security --no-pager --threshold=20 {{ item }}
      changed_when: false
      loop: "{{ expected_services }}"

    - name: The data are in the database's directory
      ansible.builtin.command: test -s {{ item }}/writer.chk
      changed_when: false
      loop: "{{ expected_data }}"

    - name: Every server tells a client the same members
      ansible.builtin.command: curl --silent --show-error --fail --max-time 5 http://{{ item }}/gossip?format=json
      changed_when: false
      register: verify_gossip
      failed_when: verify_alive != expected_alive
      loop: "{{ expected_clients }}"
      vars:
        verify_alive: "{{ (verify_gossip.stdout | from_json).members | selectattr('isAlive') | map(attribute='state') | sort }}"

    - name: Each machine writes an event
      ansible.builtin.command:
        argv:
          - curl
          - --silent
          - --show-error
          - --fail
          - --max-time
          - "10"
          - --header
          - "Content-Type: application/vnd.eventstore.events+json"
          - --data
          - >-
            [{"eventId":"00000000-0000-4000-8000-00000000000{{ groups.eventstore.index(inventory_hostname) }}","eventType":"verify","data":{}}]
          - http://{{ expected_clients | first }}/streams/verify
      changed_when: true

    - name: All of them can be read on each
      ansible.builtin.command: curl --silent --show-error --fail --max-time 10 http://{{ expected_clients | first }}/streams/verify?from=0&count=9
      changed_when: false
      register: verify_read
      until: verify_read.stdout | regex_findall('00000000-0000-4000-8000-00000000000.') | unique | length == groups.eventstore | length
      retries: 10
      delay: 0.5
