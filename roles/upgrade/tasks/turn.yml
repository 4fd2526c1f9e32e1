# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role.
- name: Skip this machine if it has nothing to upgrade
  ansible.builtin.meta: end_batch
  when: ansible_check_mode or not __upgrade_waits

- name: Work on this machine
  block:
    - name: Ask which node is leader now
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true
      when: not upgrade_last_turn

    - name: Skip this machine if it runs the leader
      ansible.builtin.meta: end_batch
      when: not upgrade_last_turn and __upgrade_is_master

    - name: Restart the services in the new version
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: in_turn
      vars:
        services_state: restarted
        services_previous: "{{ upgrade_previous }}"
  rescue:
    - name: Show the cluster, and stop the playbook
      ansible.builtin.include_role:
        name: eventstore.cluster.quorum
        tasks_from: failed
      vars:
        quorum_done: "upgraded to {{ __upgrade_version }}"
        quorum_reached: "{{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('upgrade_done', 'defined') | map(attribute='inventory_hostname') }}"

- name: Record that this machine is done
  ansible.builtin.set_fact:
    upgrade_done: true
