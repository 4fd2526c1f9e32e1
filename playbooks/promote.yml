# SPDX-License-Identifier: GPL-3.0-or-later
---
# Gives each node the role that the inventory has for it. To move to a second site, exchange eventstore_role of the two sites, and run this. While the voters
# answer, one voter and one replica swap at a time, and no acknowledged event is lost. With --check it shows the last event of each node, and the steps. After
# an interruption, run it again. When a lost site is back, run it without lost: its data go aside, and its nodes become replicas. From 20.6 on, on Linux.
#   eventstore_admin_password         for the switchover; without it, the node's certificate is used
#   -e lost=<hosts>                   the machines of a site that is lost; the replicas go on without them, behind a fence
#   -e stop_cluster=<cluster name>    required after a loss, and for the return
#   -e fence=firewall, -e fence=network   after a loss, if neither a new common name nor another port can be the fence
#   -e archive_closed=<cluster name>  after a loss: the lost machines can neither read nor write the archive
#   -e start_empty=<hosts>            puts the data of these machines aside, although they have events that the others lack
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: promote

- name: Give each node its role
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # each step depends on all before it
  vars:
    preflight_playbook: promote
    services_hold: promote
  tasks:
    - name: Inspect the nodes and run each step
      ansible.builtin.import_tasks: tasks/promote.yml
