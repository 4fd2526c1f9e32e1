# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Upgrade the cluster, and pull a plug in the middle of it
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ rolling_project }}"
  vars:
    rolling_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    rolling_scenario: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}"
    rolling_play: >-
      ansible-playbook --inventory={{ rolling_project }}/molecule/shared/inventory.yml --inventory={{ rolling_scenario }}/inventory.yml
      --inventory={{ rolling_scenario }}/next.yml
    rolling_upgrade: "{{ rolling_play }} {{ rolling_project }}/playbooks/rolling_upgrade.yml -e upgrade_accept=4.1.4"
    rolling_client: python3 -m tests.support.writer --login /run/lab-hosts/login.json
    rolling_log: /run/lab-hosts/acknowledged.txt
    rolling_watched: /run/lab-hosts/watched.json
    rolling_nodes: 192.168.1.11:2113 192.168.1.12:2113 192.168.1.13:2113
    # Written between the stop and the start of a machine's node.
    rolling_moment: /etc/eventstore/database.yaml.4.0.3
  tasks:
    - name: Build the archive of the next version
      ansible.builtin.command: >-
        {{ ansible_playbook_python }} {{ rolling_project }}/lab/build --version=4.1.4 --output=/run/lab-hosts/archive --python=/usr/bin/python3
      changed_when: true

    - name: Get the generated login
      ansible.builtin.import_tasks: ../shared/login.yml
      vars:
        login_play: "ansible-playbook --inventory={{ rolling_project }}/molecule/shared/inventory.yml --inventory={{ rolling_scenario }}/inventory.yml"

    - name: Plan the cluster
      ansible.builtin.set_fact:
        preflight_plan: "{{ groups['eventstore'] | eventstore.cluster.es_plan(hostvars) }}"

    - name: See who is leader
      eventstore.cluster.es_gossip_facts:
        endpoints: "{{ preflight_plan.endpoints }}"
        cluster_size: "{{ preflight_plan.cluster_size }}"
        until: healthy

    - name: Choose the follower whose turn comes first
      ansible.builtin.set_fact:
        rolling_victim: "{{ groups.eventstore | reject('eq', ansible_facts.es_gossip.master.host) | first }}"

    - name: Append events, and watch every node, all the time
      ansible.builtin.shell: |
        {{ rolling_client }} append {{ rolling_log }} {{ rolling_nodes }} </dev/null >/dev/null 2>&1 &
        echo $!
        python3 -m tests.support.watcher {{ rolling_watched }} {{ rolling_nodes }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: rolling_background

    - name: Pull the plug of {{ rolling_victim }} between the stop and the start of its node
      ansible.builtin.shell: |
        machine kill --when {{ rolling_moment }} {{ rolling_victim }} & plug=$!
        {{ rolling_upgrade }}
        status=$?
        wait $plug || exit 99
        exit $status
      changed_when: true
      register: rolling_interrupted
      failed_when: rolling_interrupted.rc not in [2, 4]

    - name: The two others run the old version and have quorum
      eventstore.cluster.es_gossip_facts:
        endpoints: "{{ preflight_plan.endpoints }}"
        cluster_size: "{{ preflight_plan.cluster_size }}"
        until: quorum
        wait_timeout: 20
      register: rolling_during
      failed_when: rolling_during is failed or rolling_versions | unique != ['4.0.3.0']
      vars:
        rolling_versions: "{{ rolling_during.ansible_facts.es_gossip.members | selectattr('in_sync') | map(attribute='es_version') }}"

    - name: Appends go on
      ansible.builtin.shell: tail -n +{{ rolling_before }} {{ rolling_log }} | wc -l
      changed_when: false
      register: rolling_appends
      vars:
        rolling_before: "{{ lookup('ansible.builtin.file', rolling_log) | regex_findall('\n') | length + 1 }}"
      until: rolling_appends.stdout | int > 10
      retries: 30
      delay: 0.5

    - name: Another run without this machine is refused
      ansible.builtin.command: "{{ rolling_upgrade }}"
      changed_when: true
      register: rolling_refused
      failed_when: rolling_refused.rc == 0 or (rolling_refused.stdout ~ rolling_refused.stderr) is not search(rolling_victim ~ ' would be left out')

    # The plug is pulled within a millisecond of this state, but only sometimes in it.
    - name: Leave the new configuration next to the service of the old version on its disk
      ansible.builtin.shell: |
        set -e
        [ ! -e eventstore/database.yaml.4.1.4 ] || cat eventstore/database.yaml.4.1.4 >eventstore/database.yaml
        sed -i s,/4.1.4/,/4.0.3/, systemd/system/es-cluster1.service
      args:
        chdir: /run/lab-hosts/{{ rolling_victim }}/upper/etc
      changed_when: true

    - name: Switch it on again
      ansible.builtin.command: machine start {{ rolling_victim }}
      changed_when: true

    - name: Its node exits at each start, and the next run says what to do
      ansible.builtin.command: "{{ rolling_upgrade }}"
      changed_when: true
      register: rolling_exits
      failed_when: rolling_exits.rc == 0 or (rolling_exits.stdout ~ rolling_exits.stderr) is not search('copy its previous configuration back')

    - name: Copy its previous configuration back
      ansible.builtin.command: machine exec {{ rolling_victim }} cp {{ rolling_moment }} /etc/eventstore/database.yaml
      changed_when: true

    - name: Its manager starts the node again
      eventstore.cluster.es_gossip_facts:
        endpoints: "{{ preflight_plan.endpoints }}"
        cluster_size: "{{ preflight_plan.cluster_size }}"
        until: healthy
        wait_timeout: 120

    - name: The run that died has left its lease, and the next one says how to end it
      ansible.builtin.command: "{{ rolling_upgrade }} -e stop_wait=1"
      changed_when: true
      register: rolling_leased
      failed_when: rolling_leased.rc == 0 or (rolling_leased.stdout ~ rolling_leased.stderr) is not search("break_lease. '[^']+'")

    - name: One more run continues where it stopped
      ansible.builtin.command:
        argv: "{{ (rolling_upgrade | split) + ['-e', 'break_lease=' ~ rolling_owner] }}"
      changed_when: true
      vars:
        rolling_owner: "{{ (rolling_leased.stdout ~ rolling_leased.stderr) | regex_search(\"break_lease. '([^']+)'\", '\\1') | first }}"

    - name: Every node runs the new version, with its file
      ansible.builtin.shell: |
        curl --silent --fail http://{{ hostvars[item].eventstore_int_ip }}:2113/info
        machine exec {{ item }} grep -x 'SkipIndexVerify: true' /etc/eventstore/database.yaml
        machine exec {{ item }} ls /opt/eventstore
      changed_when: false
      register: rolling_now
      failed_when: >-
        rolling_now.rc != 0 or rolling_now.stdout is not search('"esVersion": ?"4.1.4.0"')
        or rolling_now.stdout_lines[-3:] != ['4.0.3', '4.1.4', 'es-manager.pyz']
      loop: "{{ groups.eventstore }}"

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ rolling_play }} {{ rolling_project }}/playbooks/site.yml"
      changed_when: true
      register: rolling_again
      failed_when: rolling_again.rc != 0 or rolling_again.stdout is search('changed=[1-9]')

    - name: Stop appending and watching
      ansible.builtin.command: kill {{ rolling_background.stdout_lines | join(' ') }}
      changed_when: true

    - name: Never was more than one node down
      ansible.builtin.command: cat {{ rolling_watched }}
      changed_when: false
      register: rolling_seen
      until: rolling_seen.rc == 0
      retries: 20
      delay: 0.2
      failed_when: rolling_seen.rc != 0 or (rolling_seen.stdout | from_json).worst != 1

    - name: Nothing that was acknowledged is lost, on any node
      ansible.builtin.command: "{{ rolling_client }} check {{ rolling_log }} {{ rolling_nodes }}"
      changed_when: false
      register: rolling_check
      until: rolling_check is succeeded  # the last event reaches the followers a moment after it was acknowledged
      retries: 5
      delay: 1

    - name: Show what was seen
      ansible.builtin.debug:
        msg:
          - "{{ rolling_seen.stdout | from_json }}"
          - "{{ rolling_check.stdout_lines }}"
