# SPDX-License-Identifier: GPL-3.0-or-later
---
# Writes the configuration files of all machines to a folder on this computer. Connects to no machine.
#   -e render_directory=FOLDER   folder to write to (default: eventstore-rendered)
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: render

- name: Write the configuration of every host to a folder on this computer
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    render_here: "{{ lookup('ansible.builtin.env', 'PWD') or inventory_dir }}"
    render_folder: "{{ [render_here, render_directory | default('eventstore-rendered', true)] | path_join }}"
    render_machine: "{{ render_folder }}/{{ inventory_hostname }}"
    render_manager: "{{ preflight_plan.hosts[inventory_hostname].manager }}"
  tasks:
    - name: Create the folder of the host
      ansible.builtin.file:
        path: "{{ render_machine }}"
        state: directory
        mode: "0755"
      delegate_to: localhost
      vars: &unprivileged
        ansible_become: false # the keyword would lose against a variable of the group all

    - name: Write the configuration of the manager and of the database nodes
      eventstore.cluster.es_config:
        version: "{{ preflight_plan.version }}"
        files: "{{ preflight_plan.hosts[inventory_hostname] | eventstore.cluster.es_files(directory=render_machine) }}"
        exclusive: true
      delegate_to: localhost
      vars: *unprivileged

    - name: Write the list of the database nodes that the manager starts
      eventstore.cluster.es_watchdog:
        path: "{{ render_machine }}/watchdog.esconfig"
        nodes: "{{ render_manager.watchdog.nodes }}"
      when: render_manager is mapping
      delegate_to: localhost
      vars: *unprivileged

    - name: Show advice about the plan, and the path of the files
      eventstore.cluster.es_report:
        outcome: "{{ ansible_play_hosts | eventstore.cluster.es_notes(hostvars) + [render_told] }}"
      vars:
        render_told: "{{ 'Would be written to' if ansible_check_mode else 'Written to' }} {{ render_folder }}: {{ ansible_play_hosts | join(', ') }}"
      run_once: true
