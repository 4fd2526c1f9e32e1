# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start hosts in the new version, and record each failure
  when: inventory_hostname in upgrade_brought
  block:
    - name: Remove the services of the previous version
      ansible.builtin.include_tasks: managers.yml
      when:
        - inventory_hostname in __upgrade_status.upgrading
        - upgrade_previous.mode != preflight_plan.mode

    - name: Restart the services with the files of the new version
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service
      vars:
        services_state: restarted
        services_previous: "{{ upgrade_previous }}"
        services_revive: "{{ not upgrade_stop_all }}"
      when: inventory_hostname in __upgrade_status.upgrading

    - name: Start the services that already have the files of the new version
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service
      vars:
        services_redefine: [all] # a killed run may have replaced the files, and not yet the unit
      when: inventory_hostname not in __upgrade_status.upgrading

    - name: Record that this host is done
      ansible.builtin.set_fact:
        upgrade_done: true
  rescue:
    - name: Record why the start failed
      ansible.builtin.set_fact:
        upgrade_failure: "{{ ansible_failed_result | default({'failed': true, 'msg': 'another host has failed'}) | eventstore.cluster.es_problems }}"

- name: Check that no host has failed
  ansible.builtin.include_tasks: status.yml
