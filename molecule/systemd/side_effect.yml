# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart the managers by their name
  hosts: eventstore
  gather_facts: false
  tasks:
    - name: Read the unit and its start
      ansible.builtin.shell: &read systemctl show --property InvocationID es-cluster1 && systemctl cat es-cluster1
      changed_when: false
      register: side_effect_before

    - name: Restart
      eventstore.cluster.es_service: {name: es-cluster1, state: restarted}

    - name: The cluster is whole at once
      eventstore.cluster.es_gossip_facts:
        endpoints: ["192.168.1.11:2113", "192.168.1.12:2113", "192.168.1.13:2113"]
      register: side_effect_gossip
      failed_when: side_effect_gossip.ansible_facts.es_gossip.can_lose != 1

    - name: Each manager says so too, once it has heard of the others
      eventstore.cluster.es_gossip_facts:
        endpoints: ["{{ eventstore_int_ip }}:30778"]
        cluster_size: 3
        until: healthy
      register: side_effect_gossip
      failed_when: side_effect_gossip.ansible_facts.es_gossip.can_lose != 1

    - name: The same unit has started again
      ansible.builtin.shell: *read
      changed_when: false
      register: side_effect_after
      failed_when: >-
        side_effect_after.stdout_lines[0] == side_effect_before.stdout_lines[0]
        or side_effect_after.stdout_lines[1:] != side_effect_before.stdout_lines[1:]
