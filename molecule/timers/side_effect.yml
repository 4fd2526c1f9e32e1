# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Leave the machines to themselves
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ timers_project }}"
  vars:
    timers_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    timers_command: >-
      ansible-playbook --inventory={{ timers_project }}/molecule/shared/inventory.yml
      --inventory={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/inventory.yml
    timers_play: "{{ timers_command }} {{ timers_project }}/playbooks"
    timers_password: "{{ (lookup('ansible.builtin.file', '/run/lab-hosts/login.json') | from_json)[1] }}"
  tasks:
    - name: One machine, and only one, has backups
      ansible.builtin.shell: |
        for machine in node1 node2 node3; do
          machine exec $machine sh -c 'ls -d /var/backups/eventstore/cluster1/2* 2>/dev/null | grep -q . && hostname'
        done
        true
      changed_when: false
      register: timers_chosen
      until: timers_chosen.stdout_lines | length > 0
      retries: 90
      delay: 1
      failed_when: timers_chosen.stdout_lines | length != 1

    - name: The others have seen that it was made
      ansible.builtin.command: machine exec {{ item }} cat /var/lib/eventstore/last-run-backup
      changed_when: false
      register: timers_others
      until: timers_others.stdout is search(hostvars[timers_chosen.stdout].eventstore_int_ip ~ ' has made the backup')
      retries: 20
      delay: 1
      loop: "{{ ['node1', 'node2', 'node3'] | difference(timers_chosen.stdout_lines) }}"

    - name: The backup cannot be taken away yet, and the exporter says so
      ansible.builtin.command: curl --silent --fail http://{{ hostvars[timers_chosen.stdout].eventstore_int_ip }}:9113/metrics
      changed_when: false
      register: timers_failed
      until: timers_failed.stdout is search('eventstore_machine_job_failed.*job="send".* 1')
      retries: 30
      delay: 1

    - name: Once the network is there, it is taken away, and systemd tries again by itself
      ansible.builtin.shell: |
        machine exec {{ timers_chosen.stdout }} sh -ec '
          mkdir -p /srv/away && touch /srv/network
          systemctl show --property=ActiveState,NRestarts,Result es-cluster1-job-send
          systemctl restart es-cluster1-job-send
          until [ -e /var/lib/eventstore/last-sent ]; do sleep 0.2; done
          ls /srv/away/$(cat /var/lib/eventstore/last-sent)/backup.json'
      changed_when: true
      register: timers_sent
      failed_when: timers_sent.rc != 0 or timers_sent.stdout is not search('ActiveState=activating')

    - name: A node starts with the backup
      ansible.builtin.command: "{{ timers_play }}/backup_verify.yml"
      changed_when: true

    - name: Remove the backups of all machines, and restore the one that was taken away
      ansible.builtin.shell: |
        name=$(machine exec {{ timers_chosen.stdout }} cat /var/lib/eventstore/last-sent)
        machine exec {{ timers_chosen.stdout }} tar -C /srv -c away |
          machine exec node1 sh -c 'mkdir -p /srv/new && tar -C /srv/new -x && rm -rf /srv/away && mv /srv/new/away /srv'
        for machine in node1 node2 node3; do
          machine exec $machine sh -c 'systemctl stop es-cluster1-job-backup.timer; rm -rf /var/backups/eventstore'
        done
        cd /run && {{ timers_play }}/restore.yml -e "backup_name=$name" -e stop_cluster=cluster1
      changed_when: true

    - name: A time that systemd does not know is refused, and nothing is written
      ansible.builtin.command: "{{ timers_play }}/site.yml -e eventstore_backup_schedule=nightly"
      changed_when: true
      register: timers_refused
      failed_when: timers_refused.rc == 0 or (timers_refused.stdout ~ timers_refused.stderr) is not search('nightly. is not a valid time')

    - name: Scavenge the nodes in place of backups
      ansible.builtin.command: "{{ timers_play }}/site.yml -e eventstore_backup_schedule= -e 'eventstore_scavenge_schedule=*:*:00'"
      changed_when: true

    - name: Each node is scavenged
      ansible.builtin.command: machine exec {{ item }} journalctl --unit es-cluster1-job-scavenge # the note has only the last run
      changed_when: false
      register: timers_scavenged
      until: timers_scavenged.stdout is search('database. success')
      retries: 300
      delay: 1
      loop: [node1, node2, node3]

    - name: The next deployment has nothing to do
      ansible.builtin.command: "{{ timers_play }}/site.yml -e eventstore_backup_schedule= -e 'eventstore_scavenge_schedule=*:*:00'"
      changed_when: false
      register: timers_site
      failed_when: timers_site.rc != 0 or timers_site.stdout is search('changed=[1-9]')

    - name: Without times there are no timers
      ansible.builtin.shell: |
        {{ timers_play }}/site.yml -e eventstore_backup_schedule= || exit 1
        for machine in node1 node2 node3; do machine exec $machine sh -c 'ls /etc/systemd/system /etc/eventstore'; done
      changed_when: true
      register: timers_gone
      failed_when: timers_gone.rc != 0 or timers_gone.stdout is search('-job-|jobs.json')

    - name: Get the generated login
      ansible.builtin.import_tasks: ../shared/login.yml
      vars:
        login_play: "{{ timers_command }}"

    - name: Make the cluster a copy of another one, from the backup that was taken away
      ansible.builtin.shell: |
        cd /run && {{ timers_play }}/clone.yml -e eventstore_backup_schedule= -e "backup_name=$(machine exec node1 ls /srv/away | head -n 1)" \
          -e eventstore_clone_of=orders -e clone_password={{ timers_password }} -e eventstore_admin_password=of-staging -e stop_cluster=cluster1 \
          -e restore_again=cluster1
      changed_when: true

    - name: Only the new password works, on every node
      ansible.builtin.shell: |
        for password in of-staging {{ timers_password }} changeit; do
          curl --silent --cacert /run/lab-hosts/ca.crt --user "admin:$password" --output /dev/null --write-out '%{http_code}\n' \
            'https://{{ item }}:2113/users/$current'
        done
      changed_when: false
      register: timers_logins
      until: timers_logins.stdout_lines == ['200', '401', '401']
      retries: 10
      delay: 1
      loop: [192.168.1.11, 192.168.1.12, 192.168.1.13]

    - name: A removal leaves the built-in manager only where a service of another cluster runs it
      ansible.builtin.shell: |
        machine exec node1 sh -c 'printf "[Service]\nExecStart=/usr/bin/python3 /opt/eventstore/es-manager.pyz\n" >/etc/systemd/system/es-other.service'
        {{ timers_play }}/remove.yml -e stop_cluster=cluster1 >&2 || exit 1
        for machine in node1 node2 node3; do machine exec $machine test ! -e /opt/eventstore/es-manager.pyz || echo $machine; done
      changed_when: true
      register: timers_removed
      failed_when: timers_removed.rc != 0 or timers_removed.stdout_lines != ['node1']

    - name: Show what was seen
      ansible.builtin.debug:
        msg: "{{ timers_sent.stdout_lines }}"
