# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role.
- name: Skip this machine if it needs nothing, or is done
  ansible.builtin.meta: end_batch
  when: not rolling_patch | bool or services_patched is defined

- name: Work on this machine
  block:
    - name: Ask which node is leader
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true

    - name: Leave the machine of the leader until last
      ansible.builtin.meta: end_batch
      when:
        - not rolling_last_turn | bool
        - (ansible_facts.es_gossip.master or {}).host | default('') == inventory_hostname

    - name: Update this machine
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: "{{ 'turn' if eventstore_turn | default({}) | list | difference(['patch']) else 'patch' }}" # without hooks, none is skipped
      vars:
        services_middle: patch.yml
  rescue:
    - name: Show the cluster, and stop the playbook
      ansible.builtin.include_role:
        name: eventstore.cluster.quorum
        tasks_from: failed
      vars:
        quorum_done: "{{ rolling_done | default('patched') }}"
        quorum_reached: "{{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('services_patched', 'defined')
          | map(attribute='inventory_hostname') }}"
