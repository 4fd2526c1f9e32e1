# SPDX-License-Identifier: GPL-3.0-or-later
---
# Maintenance of exactly one follower, and only while the cluster can lose a node.
#   ansible-playbook examples/conditional.yml -i inventory
# The first play chooses one host, and the second play works on that host only, regardless of forks, serial and --limit. A condition on
# every host ("if the cluster can lose a node") would be true on all of them at the same time.
- name: Choose one follower that the cluster can lose
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Plan the cluster
      ansible.builtin.include_role:
        name: eventstore.cluster.preflight
        tasks_from: plan

    - name: Wait until the cluster is healthy and stable
      eventstore.cluster.es_gossip_facts: &ask
        cluster: "{{ preflight_plan.cluster }}"
        until: steady
        settle: 5
      run_once: true

    - name: Choose the first host that is not the leader
      ansible.builtin.set_fact:
        conditional_host: "{{ ansible_facts.es_gossip.followers | first | default('') }}"
      run_once: true

    - name: Check that the cluster can lose the nodes of this host
      ansible.builtin.assert:
        that:
          - conditional_host | length > 0
          - conditional_nodes | length <= ansible_facts.es_gossip.can_lose
        fail_msg: >-
          Nothing was changed: the cluster can lose {{ ansible_facts.es_gossip.can_lose }} of its nodes, and
          {{ conditional_host or 'a host that is not the leader' }} runs {{ conditional_nodes | length }} of those in sync
      vars:
        conditional_nodes: "{{ ansible_facts.es_gossip.members | selectattr('in_sync') | selectattr('host', 'equalto', conditional_host) }}"
      run_once: true

    - name: Set the only host of the next play
      ansible.builtin.add_host:
        name: "{{ conditional_host }}"
        groups: conditional_chosen
      changed_when: false

- name: Work on the chosen follower
  hosts: conditional_chosen
  gather_facts: false
  tasks:
    - name: Do the work
      ansible.builtin.debug:
        msg: "Maintenance would run on {{ inventory_hostname }}."

    - name: Wait until the cluster is healthy again
      eventstore.cluster.es_gossip_facts: *ask
