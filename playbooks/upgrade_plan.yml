# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows the upgrades from the running version to another one, what the data and the clients need, and the next command. It changes nothing.
#   ansible-playbook eventstore.cluster.upgrade_plan -i inventory -e upgrade_to=5.0.11
#   -e eventstore_report=FILE.html   also writes the plan as an HTML report, with all names
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: upgrade_plan

- name: Plan an upgrade
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Ask every node for its version
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
      run_once: true

    - name: Show the upgrade path
      eventstore.cluster.es_step: {run: upgrade_plan.explain}
      run_once: true
