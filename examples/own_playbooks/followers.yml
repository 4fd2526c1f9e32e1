# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Work on the followers
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Find the leader
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ (groups.eventstore | eventstore.cluster.es_plan(hostvars)).cluster }}"
        until: healthy
      run_once: true

    - name: Do the work
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }} is a follower"
      when: inventory_hostname in ansible_facts.es_gossip.followers
