# SPDX-License-Identifier: GPL-3.0-or-later
---
# The turns of another playbook: one host at a time, the leader's last, so that there is only one election. See roles/services/tasks/take_turn.yml.
# Neither play has hosts if no turn is left.
- name: Take the turn of each host, the leader's last
  hosts: &hosts "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_hosts(hostvars | default({}), for_turns=true) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  tasks: &turn
    - name: Take the turn of this host
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: take_turn.yml

- name: Take the turn of a host that has become the leader in the meantime
  hosts: *hosts
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  tasks: *turn
