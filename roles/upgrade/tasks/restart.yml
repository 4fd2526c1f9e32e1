# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Take over this host
  block:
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
        quorum_reached: "{{ __upgrade_finished }}"
