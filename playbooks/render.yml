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
  tasks:
    - name: Write the configuration of the manager and of the database nodes
      eventstore.cluster.es_step: {run: render.write}
      delegate_to: localhost
      vars:
        ansible_become: false # the keyword would lose against a variable of the group all

    - name: Show advice about the plan, and the path of the files
      eventstore.cluster.es_step: {run: render.tell}
      run_once: true
