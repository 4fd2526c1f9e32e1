# SPDX-License-Identifier: GPL-3.0-or-later
---
# Changes the number of nodes of a running cluster between 1, 3, 5 and so on, while clients write. To add hosts, add them to the inventory, and
# run this instead of site. To remove machines, set eventstore_leaving: true for them, run this, and then take them out of the inventory. One node after the
# other starts, stops or gets the new ClusterSize, in an order in which two leaders are never possible. With --check it shows the steps. After an interruption,
# run it again.
#   eventstore_admin_password         of eventstore_admin_user, for nodes with certificates, because there is one switchover
#   -e stop_cluster=<cluster name>    if a step stops writes until a node is back, as between one node and three
#   -e lost=<hosts>                   machines that never return; they are left out
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: scale

- name: Change the size of the cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_hosts(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run each step
      ansible.builtin.import_tasks: tasks/scale.yml
