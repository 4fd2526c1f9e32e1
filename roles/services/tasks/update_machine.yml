# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps of patch.yml and update.yml in two tasks, for a machine without hooks. The reboot ends a task, because it ends the task's connection.
- name: Run maintenance while the services are stopped
  block:
    - name: Stop the services, install the updates, and reboot if needed
      eventstore.cluster.es_machine:
        parts: [updates]
        cluster: "{{ __services_cluster }}"
        spare_leader: "{{ services_spare_leader }}"
        reboot_timeout: "{{ lookup('eventstore.cluster.es_option', 'patch_reboot_timeout') | default(600, true) | int }}"
      vars:
        services_whole: true
      register: services_patched
  rescue:
    - name: Start the services again, and report the failure
      ansible.builtin.import_tasks: start_after_failure.yml

- name: Start the services, and wait until their nodes are in sync
  eventstore.cluster.es_machine:
    parts: [rejoin]
    cluster: "{{ __services_cluster }}"
    start_empty: "{{ start_empty is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'start_empty') }}"
  when: services_patched.postponed is undefined
  register: services_results
