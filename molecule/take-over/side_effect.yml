# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Do what the owner of a cluster of the vendor's package does
  hosts: localhost
  gather_facts: false
  environment:
    PATH: "{{ lookup('ansible.builtin.env', 'DOUBLES') }}/hosts:{{ lookup('ansible.builtin.env', 'PATH') }}"
    PYTHONPATH: "{{ owner_project }}"
  vars:
    owner_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    owner_folder: /run/lab-hosts/owner
    owner_play: "ansible-playbook -i {{ owner_folder }}/orders.yml {{ owner_project }}/playbooks"
    owner_addresses: "{{ groups.packaged | map('extract', hostvars, 'ansible_host') }}"
    owner_cluster: "{{ hostvars[groups.packaged | first] }}"
    owner_unit: "{{ 'kurrentdb' if owner_cluster.packaged_version is version('25', '>=') else 'eventstore' }}"
    owner_units: |
      for name in {{ groups.packaged | join(' ') }}; do
        machine exec $name systemctl is-active {{ owner_unit }} es-orders-database
      done
    owner_taken: "{{ ['inactive', 'active'] * 3 }}"
    owner_given: "{{ ['active', 'inactive'] * 3 }}"
  tasks:
    - name: Make a folder for the owner
      ansible.builtin.file:
        path: "{{ owner_folder }}"
        state: directory
        mode: "0755"

    - name: Write down where the machines are, and nothing else
      ansible.builtin.copy:
        content: |
          eventstore:
            vars: {ansible_connection: lab_machine, ansible_python_interpreter: /usr/bin/python3}
            hosts:
          {% for name in groups.packaged %}
              {{ name }}: {ansible_host: {{ hostvars[name].ansible_host }}, ansible_lab_machine_directory: /run/lab-hosts/{{ name }}}
          {% endfor %}
        dest: "{{ owner_folder }}/hosts.yml"
        mode: "0644"

    - name: Adopt the cluster
      ansible.builtin.command: >-
        ansible-playbook -i {{ owner_folder }}/hosts.yml {{ owner_project }}/playbooks/adopt.yml -e adopt_inventory={{ owner_folder }}/orders.yml
      changed_when: true

    - name: Append events, and watch every node, all the time
      ansible.builtin.shell: |
        python3 -m tests.support.watcher {{ owner_folder }}/watched.json --append \
          {{ '--ca ' ~ owner_folder ~ '/orders-certificates/ca' if owner_cluster.packaged_tls else '' }} \
          {{ owner_addresses | product([':2113']) | map('join') | join(' ') }} </dev/null >/dev/null 2>&1 &
        echo $!
      changed_when: true
      register: owner_watcher

    - name: Let runs fail
      ansible.builtin.include_tasks: failures.yml
      when: owner_cluster.packaged_failures | default(false)

    - name: Ask for backups
      ansible.builtin.lineinfile:
        path: "{{ owner_folder }}/orders.yml"
        insertafter: "^ +eventstore_cluster_name:"
        line: "    eventstore_backup_schedule: '*-02-29 03:00'"
      when: owner_cluster.packaged_slips | default(false)

    - name: Take over the cluster, from where a killed run may have left it
      ansible.builtin.command: "{{ owner_play }}/take_over.yml {{ '-e take_over_changes=orders' if owner_cluster.packaged_changes | default(false) else '' }}"
      changed_when: true

    - name: Up to 5.x, the replication port is closed by the first site, and not by take_over
      ansible.builtin.shell: |
        set -e
        test -z "$(machine exec n1 nft list tables)"
        {{ owner_play }}/site.yml
        machine exec n1 nft list table inet eventstore-es-orders
      changed_when: true
      when: owner_cluster.packaged_version is version('6', '<')

    - name: Nothing is left to be done
      ansible.builtin.command: "{{ owner_play }}/site.yml"
      changed_when: true
      register: owner_site
      failed_when: owner_site.rc != 0 or owner_site.stdout is search('changed=[1-9]')

    - name: Make the slips of a tired operator
      ansible.builtin.include_tasks: slips.yml
      when: owner_cluster.packaged_slips | default(false)

    - name: Upgrade the package, remove it, and install it again
      ansible.builtin.command: machine exec n1 sh -ec 'dpkg -i /root/next.deb; dpkg -r $(dpkg-deb -f /root/node.deb Package); dpkg -i /root/node.deb'
      changed_when: true

    - name: Reboot a machine
      ansible.builtin.shell: machine stop n3 && machine start n3
      changed_when: true

    - name: The nodes run on in the new service, and only there
      ansible.builtin.shell: "{{ owner_units }}"
      changed_when: false
      register: owner_after_all
      until: owner_after_all.stdout_lines == owner_taken
      retries: 30
      delay: 1

    - name: Wait until all nodes are in sync
      ansible.builtin.command: "{{ owner_play }}/status.yml"
      changed_when: false
      register: owner_status
      until: owner_status.stdout is search('3 of 3 nodes in sync')
      retries: 10
      delay: 1
      failed_when: owner_status.stdout is not search('3 of 3 nodes in sync')

    - name: No update replaces the package, but where its owner has just done so
      ansible.builtin.command: machine exec n2 apt-mark showhold
      changed_when: false
      register: owner_held
      failed_when: owner_held.stdout_lines | length != 1

    - name: Give the nodes back
      ansible.builtin.command: "{{ owner_play }}/take_over.yml -e take_over_back=orders"
      changed_when: true

    - name: The package runs all nodes again
      ansible.builtin.shell: "{{ owner_units }}"
      changed_when: false
      register: owner_at_the_end
      failed_when: owner_at_the_end.stdout_lines != owner_given

    - name: Updates may replace it again
      ansible.builtin.command: machine exec n2 apt-mark showhold
      changed_when: false
      register: owner_released
      failed_when: owner_released.stdout != ''

    - name: Stop appending and watching
      ansible.builtin.command: kill {{ owner_watcher.stdout }}
      changed_when: true

    - name: Never was more than one node down, and nothing that was acknowledged is lost
      ansible.builtin.command: cat {{ owner_folder }}/watched.json
      changed_when: false
      register: owner_seen
      until: owner_seen.rc == 0
      retries: 50
      delay: 0.2
      failed_when: owner_seen.rc != 0 or owner_found.worst != 1 or owner_found.lost or owner_found.acknowledged < 100
      vars:
        owner_found: "{{ owner_seen.stdout | from_json }}"

    - name: Show what was seen
      ansible.builtin.debug:
        msg: "{{ owner_seen.stdout | from_json }}"
