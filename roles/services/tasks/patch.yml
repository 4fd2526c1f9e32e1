# SPDX-License-Identifier: GPL-3.0-or-later
---
# The work of a turn in playbook patch.
- name: Update this host while its services are stopped
  block:
    - name: Stop the services, if updates can be fetched and all other nodes are in sync
      eventstore.cluster.es_step: {run: patch.stop}
      register: services_results

    - name: Run the operator's updates
      ansible.builtin.include_tasks: "{{ services_file }}"
      loop: "{{ services_results.files }}"
      loop_control:
        loop_var: services_file

    - name: Install the updates, and reboot if that is needed
      eventstore.cluster.es_step: {run: patch.install}
  rescue:
    - name: Start this host's services again if it is reachable
      ansible.builtin.import_tasks: service.yml
      vars:
        services_state: started
      ignore_unreachable: true

    - name: Pass the failure on
      eventstore.cluster.es_step: {run: turn.pass_on}

- name: Start the services, and wait until their nodes are in sync
  eventstore.cluster.es_step: {run: service.rejoin}
  register: services_results
