# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Patch the machines
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ patch_project }}"
  vars:
    patch_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    patch_scenario: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}"
    patch_play: >-
      ansible-playbook --inventory={{ patch_project }}/molecule/shared/inventory.yml --inventory={{ patch_scenario }}/inventory.yml
      {{ patch_project }}/playbooks/patch.yml
    patch_log: /run/lab-hosts/acknowledged.txt
    patch_watched: /run/lab-hosts/watched.json
    patch_nodes: 192.168.1.11:2113 192.168.1.12:2113 192.168.1.13:2113
    patch_see: |
      for machine in node1 node2 node3; do
        machine exec $machine sh -c 'cat /proc/sys/kernel/random/boot_id; dpkg-query --show lab-library eventstore-oss; apt-mark showhold'
      done
  tasks:
    - name: Install the packages of last month
      ansible.builtin.shell: |
        {{ patch_scenario }}/repository.sh 1 node1 node2 node3
        for machine in node1 node2 node3; do
          machine exec $machine sh -c 'apt-get -qq update && apt-get -qqy install lab-library eventstore-oss && mkdir -p /etc/needrestart/conf.d' >/dev/null
        done
        {{ patch_scenario }}/repository.sh 2 node1 node2 node3
        {{ patch_see }}
      changed_when: true
      register: patch_before

    - name: Append events, and watch every node, all the time
      ansible.builtin.shell: |
        python3 -m tests.support.writer append {{ patch_log }} {{ patch_nodes }} </dev/null >/dev/null 2>&1 &
        echo $!
        python3 -m tests.support.watcher {{ patch_watched }} {{ patch_nodes }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: patch_background

    - name: See in check mode what is pending
      ansible.builtin.command: "{{ patch_play }} --check --diff"
      changed_when: false
      register: patch_check
      failed_when: >-
        patch_check.rc != 0 or patch_check.stdout is not search('node3: 1 update pending .lab-library 1 to 2.; no reboot needed')
        or patch_check.stdout is not search('\+eventstore-oss on hold')

    - name: Nothing was changed by that
      ansible.builtin.shell: "{{ patch_see }}"
      changed_when: false
      register: patch_after_check
      failed_when: patch_after_check.stdout_lines != patch_before.stdout_lines

    - name: Patch the machines
      ansible.builtin.command: "{{ patch_play }}"
      changed_when: true
      register: patch_done
      failed_when: patch_done.rc != 0 or patch_done.stdout_lines | reject('match', 'node./database (is|has) ') | length > 135 # without lines of progress

    - name: All have the updates but not the database's, and those that had to have rebooted
      ansible.builtin.shell: "{{ patch_see }}"
      changed_when: false
      register: patch_after
      failed_when: patch_now != patch_expected or patch_rebooted != [2, 1, 2]
      vars:
        patch_now: "{{ patch_after.stdout_lines | reject('match', '.*-.*-.*-') | map('split') | map('join', ' ') }}"
        patch_expected: "{{ ['eventstore-oss 1', 'lab-library 2', 'eventstore-oss'] * 3 }}"
        patch_ids: "{{ patch_after.stdout_lines | select('match', '.*-.*-.*-') }}"
        patch_old_ids: "{{ patch_before.stdout_lines | select('match', '.*-.*-.*-') }}"
        patch_rebooted: "{{ patch_ids | zip(patch_old_ids) | map('unique') | map('length') }}"

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ patch_play }}"
      changed_when: true
      register: patch_again
      failed_when: patch_again.rc != 0 or patch_again.stdout is search('changed=[1-9]')

    - name: A deployment keeps needrestart away from the services, and the next one has nothing to do
      ansible.builtin.shell: |
        {{ patch_play | replace('patch.yml', 'site.yml') }} >/dev/null || exit 1
        for machine in node1 node2 node3; do machine exec $machine grep -F 'qr(^es\-cluster1\.service$)} = 0;' /etc/needrestart/conf.d/es-cluster1.conf; done
        {{ patch_play | replace('patch.yml', 'site.yml') }}
      changed_when: true
      register: patch_site
      failed_when: patch_site.rc != 0 or patch_site.stdout is search('changed=[1-9]') or patch_site.stdout_lines[:3] | unique | length != 1

    - name: An update of the operator's that fails ends the run
      ansible.builtin.command:
        argv: "{{ (patch_play | split) + ['-e', {'eventstore_turn': {'patch': [patch_scenario ~ '/failing.yml']}} | to_json] }}"
      changed_when: true
      register: patch_failed
      failed_when: patch_failed.rc == 0 or (patch_failed.stderr ~ patch_failed.stdout) is not search('failed at the task .+Install a broken update')

    - name: All nodes run, also that of the failed machine
      ansible.builtin.shell: |
        for node in {{ patch_nodes }}; do curl --silent --fail http://$node/info || exit 1; done
      changed_when: false

    - name: See who is leader
      ansible.builtin.shell: |
        for node in {{ patch_nodes }}; do curl --silent http://$node/info | grep -qi '"state": *"master"' && echo $node; done
      changed_when: false
      register: patch_master
      failed_when: patch_master.stdout_lines | length != 1

    # The first machine of the next run switches itself off in place of its reboot.
    - name: Let all machines ask for a reboot, after which they stay off
      ansible.builtin.shell: |
        for machine in node1 node2 node3; do
          machine exec $machine sh -c 'touch /run/reboot-required && mkdir -p /run/systemd/system/systemd-reboot.service.d &&
            printf "[Unit]\nSuccessAction=poweroff-force\n" >/run/systemd/system/systemd-reboot.service.d/off.conf && systemctl daemon-reload'
        done
      changed_when: true

    - name: The run ends with the machine that does not come back
      ansible.builtin.command: "{{ patch_play }} -e patch_reboot_timeout=10"
      changed_when: true
      register: patch_lost
      failed_when: patch_lost.rc == 0 or (patch_lost.stderr ~ patch_lost.stdout) is not search('(?s)Timed out.*failed at the task .+reboot if that')

    - name: The others were not touched
      ansible.builtin.command: machine list
      changed_when: false
      register: patch_machines
      failed_when: patch_machines.stdout_lines | select('search', ' off ') != [patch_first]
      vars:
        patch_first: "{{ 'node2 off 192.168.1.12' if patch_master.stdout is search('192.168.1.11') else 'node1 off 192.168.1.11' }}"

    - name: Another run without this machine is refused
      ansible.builtin.command: "{{ patch_play }}"
      changed_when: true
      register: patch_refused
      failed_when: patch_refused.rc == 0

    - name: Switch it on again, and let them boot as before
      ansible.builtin.shell: |
        machine start node1 node2 node3
        for machine in node1 node2 node3; do
          machine exec $machine sh -c 'rm -rf /run/systemd/system/systemd-reboot.service.d && systemctl daemon-reload'
        done
      changed_when: true

    - name: One more run continues where it ended
      ansible.builtin.command: "{{ patch_play }}"
      changed_when: true

    - name: Stop appending and watching
      ansible.builtin.command: kill {{ patch_background.stdout_lines | join(' ') }}
      changed_when: true

    - name: Never was more than one node down
      ansible.builtin.command: cat {{ patch_watched }}
      changed_when: false
      register: patch_seen
      until: patch_seen.rc == 0
      retries: 20
      delay: 0.2
      failed_when: patch_seen.rc != 0 or (patch_seen.stdout | from_json).worst != 1

    - name: Nothing that was acknowledged is lost, on any node
      ansible.builtin.command: python3 -m tests.support.writer check {{ patch_log }} {{ patch_nodes }}
      changed_when: false
      register: patch_written
      until: patch_written is succeeded  # the last event reaches the followers a moment after it was acknowledged
      retries: 5
      delay: 1

    - name: Show what was seen
      ansible.builtin.debug:
        msg:
          - "{{ patch_seen.stdout | from_json }}"
          - "{{ patch_written.stdout_lines }}"
          - "{{ patch_done.stdout_lines }}"
          - "{{ patch_lost.stdout_lines + patch_lost.stderr_lines }}"
          - "{{ patch_refused.stdout_lines + patch_refused.stderr_lines }}"
