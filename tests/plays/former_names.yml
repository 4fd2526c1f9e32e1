# SPDX-License-Identifier: GPL-3.0-or-later
---
# What users wrote for release 1.0: its documented entry points, variables and groups.
- name: Stop and start each machine
  hosts: "{{ machines | default('eventstore') }}"
  gather_facts: false
  serial: 1
  roles: [eventstore.cluster.preflight]
  tasks:
    - name: Stop
      ansible.builtin.include_role: {name: "eventstore.cluster.{{ role }}", tasks_from: stop}
      loop: [manager, database]
      loop_control: {loop_var: role}

    - name: Start
      ansible.builtin.include_role: {name: "eventstore.cluster.{{ role }}", tasks_from: start}
      loop: [manager, database]
      loop_control: {loop_var: role}

    - name: Show the results
      ansible.builtin.debug:
        msg: "stopped {{ inventory_hostname }}, now pid {{ (manager_service | default((database_services | default({'results': []})).results[0])).pid }}"

    - name: Wait until the node is back
      ansible.builtin.include_role: {name: eventstore.cluster.quorum}
      vars: {quorum_until: healthy}

- name: Look at the whole cluster before anything is restarted
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Find pending restarts
      ansible.builtin.include_role: {name: eventstore.cluster.rolling, tasks_from: check}

- name: Restart the machines without the leader, one by one
  hosts: eventstore
  gather_facts: false
  serial: 1
  roles: [eventstore.cluster.rolling]

- name: Restart the machine of the leader
  hosts: rolling_last
  gather_facts: false
  serial: 1
  roles:
    - role: eventstore.cluster.rolling
      rolling_last_turn: true

- name: Restart each machine once more
  hosts: "{{ machines | default('eventstore') }}"
  gather_facts: false
  serial: 1
  tasks:
    - name: Write
      ansible.builtin.include_role: {name: "eventstore.cluster.{{ role }}", tasks_from: write}
      loop: [manager, database]
      loop_control: {loop_var: role}

    - name: Restart
      ansible.builtin.include_role: {name: "eventstore.cluster.{{ role }}", tasks_from: restart}
      loop: [manager, database]
      loop_control: {loop_var: role}
      vars: {manager_restart_all: true, database_restart_all: true}

    - name: Check the versions
      ansible.builtin.include_role: {name: eventstore.cluster.preflight, tasks_from: version}
