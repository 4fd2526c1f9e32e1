# SPDX-License-Identifier: GPL-3.0-or-later
---
# Writes an inventory for a running cluster, with which playbook site has nothing to change. The top of the file lists what you have to check. Changes nothing
# on the machines. Start with the names or addresses of the machines, or with an inventory of the plugin eventstore.cluster.gossip.
#   eventstore_admin_password     also compares this inventory with the options of the running nodes, and names the differences
#   -e adopt_inventory=FILE.yml   file to write on this computer (default: adopted.yml); must not exist. A cluster of the vendor's package is named after it:
#                                 orders.yml makes orders
# With eventstore_inventory_group, it adopts the hosts of that group and writes them as that group, for an inventory with several clusters.
- name: Check that the inventory has hosts
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: adopt
    check_plan: false

- name: Adopt a running cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # without one of its machines, the inventory would be that of another cluster
  vars:
    adopt_path: "{{ adopt_inventory | default('adopted.yml') | expanduser | realpath }}"
    adopt_name: "{{ adopt_path | basename | splitext | first | regex_replace('[^A-Za-z0-9-]+', '-') if adopt_inventory is defined else 'cluster1' }}"
    adopt_group: "{{ eventstore_inventory_group | default('eventstore') }}"
    adopt_authorities: "{{ ansible_play_hosts | map('extract', hostvars, ['adopt_found', 'servers']) | flatten | map(attribute='authorities', default='')
      | select | unique | join }}"
    __adopt_is_unmanaged: "{{ ansible_play_hosts_all | length == 1 and adopt_found.volume is defined }}"
    adopt_certificates: "{{ adopt_path | dirname }}/{{ adopt_name }}-certificates"
  tasks:
    - name: Check that no file would be overwritten
      ansible.builtin.fail:
        msg: "{{ adopt_path }} exists already. Name another file in the extra variable adopt_inventory."
      when: adopt_path is exists
      run_once: true

    - name: Read the options of the running servers
      eventstore.cluster.es_servers:
        ip: "{{ es_internal_ip | default(eventstore_int_ip | default(ansible_host | default(inventory_hostname))) }}"
        search: "{{ es_internal_ip is undefined and eventstore_int_ip is undefined }}"
      register: adopt_found

    - name: Check that a running node was found on every host
      ansible.builtin.fail:
        msg: "{{ adopt_found.without_systemd | default('') or (adopt_stopped if adopt_found.stopped else adopt_contained if adopt_containers
          else adopt_elsewhere if adopt_addresses else adopt_unset if adopt_found.elsewhere else adopt_none) }}"
      vars:
        adopt_containers: "{{ adopt_found.containers | default([]) }}"
        adopt_contained: No inventory was written. {{ adopt_containers | join('. ') }}. To back up a single node in its container, write an
          inventory with its directory, as the guide 'Backing up a container' shows. To let the collection run a node, give it a systemd service of its own
          first, as the guide 'Taking over an existing cluster' shows, then run this again.
        adopt_addresses: "{{ adopt_found.elsewhere | select | join(', ') }}"
        adopt_stopped: "{{ adopt_found.stopped | join('. ') }}. Start it with systemctl or net start, then run this again: a stopped node shows no options."
        adopt_elsewhere: No inventory was written. The servers of {{ inventory_hostname }} have the addresses {{ adopt_addresses }}. Set eventstore_int_ip
          of this host to the one that belongs to this cluster.
        adopt_unset: No inventory was written. The node of {{ inventory_hostname }} has no address in its options, so it listens on 127.0.0.1 only. Set
          NodeIp and ReplicationIp (before 23.10 ExtIp and IntIp) in its configuration, restart it, then run this again.
        adopt_none: No inventory was written. No server was found on {{ ansible_play_hosts | join(', ') }}. Check that the servers run on these hosts,
          and that Ansible is root there (ansible_become). A new cluster is deployed with `ansible-playbook eventstore.cluster.site`.
      when:
        - not __adopt_is_unmanaged | bool
        - adopt_found.stopped + adopt_found.elsewhere != []
          or ansible_play_hosts | map('extract', hostvars, ['adopt_found', 'servers']) | flatten == []

    # Their certificates are public, and without them no playbook can ask the nodes.
    - name: Create the directory for trusted CAs
      ansible.builtin.file:
        path: "{{ adopt_certificates }}/ca"
        state: directory
        mode: "0755"
      delegate_to: localhost
      vars: &unprivileged
        ansible_become: false # the keyword would lose against a variable of the group all
      run_once: true
      changed_when: false # the recap would count it for a machine
      when: &trusted
        - adopt_authorities != ''
        - eventstore_certificates is undefined
        - not ansible_check_mode

    - name: Copy the CAs that the nodes trust
      ansible.builtin.copy:
        content: "{{ adopt_authorities }}"
        dest: "{{ adopt_certificates }}/ca/ca.crt"
        mode: "0644"
        force: false
      delegate_to: localhost
      vars: *unprivileged
      run_once: true
      changed_when: false
      when: *trusted

    - name: Compare this inventory with the options of the running nodes
      eventstore.cluster.es_drift:
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password }}"
      vars:
        adopt_made: "{{ (ansible_play_hosts | eventstore.cluster.es_adopt(hostvars, name=adopt_name) | from_yaml).eventstore }}"
        adopt_trust: "{{ {'eventstore_certificates': adopt_certificates} if adopt_authorities and eventstore_certificates is undefined else {} }}"
        adopt_hosts: "{{ dict(adopt_made.hosts.keys() | zip(adopt_made.hosts.values() | map('combine', adopt_made.vars, adopt_trust))) }}"
        preflight_plan: "{{ adopt_hosts | list | eventstore.cluster.es_plan(adopt_hosts) }}"
      when: eventstore_admin_password | default('') != '' and not __adopt_is_unmanaged | bool
      register: adopt_differing
      run_once: true

    - name: Write the inventory
      ansible.builtin.copy:
        content: "{{ ansible_play_hosts | eventstore.cluster.es_adopt(hostvars, adopt_differing.problems | default([]), adopt_name, adopt_group) }}"
        dest: "{{ adopt_path }}"
        mode: "0644"
      delegate_to: localhost
      vars: *unprivileged
      run_once: true
      changed_when: ansible_diff_mode # Ansible shows the diff of changed tasks only

    - name: Show the result
      eventstore.cluster.es_report:
        outcome:
          - "The inventory is in {{ adopt_path }}. Read its first lines, then check
            {{ 'what' if __adopt_is_unmanaged | bool else 'that nothing' }} would change:"
          - ansible-playbook eventstore.cluster.{{ adopt_next }} -i {{ adopt_path }} --check --diff{{
            '' if adopt_group in ['eventstore', 'all', 'ungrouped'] else ' -e eventstore_inventory_group=' ~ adopt_group }}
      vars:
        adopt_next: "{{ 'take_over' if ansible_play_hosts | map('extract', hostvars, ['adopt_found', 'servers']) | flatten | selectattr('service', 'defined')
          else 'site' }}"
      when: not ansible_check_mode
      run_once: true

    - name: Name the route for a host without systemd
      eventstore.cluster.es_report:
        outcome: ["{{ inventory_hostname }}: {{ adopt_found.without_systemd }}."]
      when: adopt_found.without_systemd | default('') != ''

    - name: Say what a dry run would do
      eventstore.cluster.es_report:
        outcome: ["The inventory would be written to {{ adopt_path }} (check mode). With --diff, its content is shown."]
      when: ansible_check_mode
      run_once: true
