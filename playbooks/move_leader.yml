# SPDX-License-Identifier: GPL-3.0-or-later
---
# Makes another node the leader. Writes pause for one election. With --check it changes nothing. Not needed before a restart, because the playbooks do this
# themselves.
#   -e move_leader_to=<host>      the machine of the new leader (default: any but the current one)
#   -e stop_wait=<seconds>        how long subscriptions on $all may take to drain (default: 15)
#   -e allow_skipped_events=<group>   continues although this group will skip events
#   eventstore_admin_password     password of eventstore_admin_user, for nodes of 20.6 and later with certificates
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: move_leader

- name: Make another node the leader
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Ask the leader to resign, or find the host to restart
      eventstore.cluster.es_master:
        cluster: "{{ preflight_plan.cluster }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
        machine: "{{ move_leader_to | default(move_master_to) | default(omit) }}"
        wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else omit }}"
      register: move_leader_done
      run_once: true

    - name: Restart the leader's host, up to version 5.x
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service
      vars:
        services_state: restarted
      when: inventory_hostname == move_leader_done.restart

    - name: Show the cluster
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end

    - name: Check that the requested node is the leader
      ansible.builtin.fail:
        msg: "{{ move_leader_now }} is leader, because its log was the longest when the old leader exited. Run this again when there are fewer writes."
      vars:
        move_leader_now: "{{ ansible_facts.es_gossip.master.host }}"
      when:
        - not ansible_check_mode
        - move_leader_done.restart != ''
        - move_leader_now != move_leader_to | default(move_master_to) | default(move_leader_now)
          or move_leader_now == move_leader_done.restart
      run_once: true

    - name: Say which node is the leader
      eventstore.cluster.es_report:
        outcome:
          - "{{ preflight_plan.cluster_name }}: {{ move_leader_done.before ~ ' stays the leader' if move_leader_done.before == move_leader_done.after
            else 'another node would be the leader in place of ' ~ move_leader_done.before ~ ' (check mode)' if ansible_check_mode
            else (move_leader_done.after or ansible_facts.es_gossip.master.name) ~ ' is the leader in place of ' ~ move_leader_done.before }}"
      run_once: true
