# SPDX-License-Identifier: GPL-3.0-or-later
---
# In place of the restart in a turn. services_work: the tasks for which the services are stopped; they register services_patched.
# services_is_down: the host's nodes are down already, as others may be. Stopping them costs the cluster nothing, and the caller waits for all.
- name: Check that the package repositories are reachable and no other update is running
  eventstore.cluster.es_patch:
  check_mode: true
  changed_when: false
  when: services_work is undefined and eventstore_turn.patch | default([]) | length == 0

- name: Find the operator's updates
  eventstore.cluster.es_hooks:
    kinds: [patch]
  when: services_work is undefined and eventstore_turn.patch | default([]) | length > 0
  register: services_updates

- name: Run maintenance while the services are stopped
  block:
    - name: Stop the services of this host, if all other nodes are in sync
      ansible.builtin.import_tasks: service.yml
      vars:
        services_state: stopped
        services_whole: "{{ not services_is_down | default(false) }}"

    - name: Run the maintenance tasks
      ansible.builtin.include_tasks: "{{ services_work | default('update.yml') }}"
  rescue:
    - name: Start the services again, and report the failure
      ansible.builtin.import_tasks: start_after_failure.yml

- name: Start the services of this host
  ansible.builtin.import_tasks: service.yml
  vars:
    services_state: started

- name: Wait until the nodes of this host are in sync
  eventstore.cluster.es_machine:
    parts: [wait]
  when: not services_is_down | default(false)
