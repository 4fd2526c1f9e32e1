# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that this host may change its version
  eventstore.cluster.es_upgrade:
    step: turn
    hosts: ["{{ inventory_hostname }}"]
  when: upgrade_is_next | default(true) | bool
  register: upgrade_turn

- name: Take over this host
  when: not upgrade_turn.paused | default(false)
  block:
    - name: Restart the services in the new version
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: in_turn
      vars:
        services_state: restarted
        services_previous: "{{ upgrade_previous }}"
  rescue:
    - name: Enable the projections again if all nodes run one version
      eventstore.cluster.es_upgrade:
        step: resume
        hosts: ["{{ inventory_hostname }}"]
      when: upgrade_reviewed.disabled | default([]) | length > 0

    - name: Show the cluster, and stop the playbook
      ansible.builtin.include_role:
        name: eventstore.cluster.quorum
        tasks_from: failed
      vars:
        quorum_done: "{{ 'running' if upgrade_abandon else 'upgraded to' }} {{ __upgrade_version }}"
        quorum_reached: "{{ ansible_play_hosts_all | difference(__upgrade_left) }}"
