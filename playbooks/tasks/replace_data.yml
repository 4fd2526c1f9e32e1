# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook restore: copies the backup to each machine, stops the services, and puts it in the place of the data.
- name: Stream the backup from a machine that has it
  eventstore.cluster.es_restore:
    <<: &restore
      name: "{{ inventory_hostname }}/{{ item }}"
      backup: "{{ restore_backup }}"
      fetch: "{{ eventstore_backup_fetch | default('backups') }}"
      data: "{{ restore_node.options.Db }}"
      index: "{{ restore_node.options.Index | default(omit) }}"
      config: "{{ restore_node.config }}"
      environment: "{{ restore_node.environment }}"
      home: "{{ preflight_plan.hosts[inventory_hostname].software.home }}"
      history: "{{ restore_step.history if restore_others | length == 0 else omit }}"
      version: "{{ preflight_plan.version }}"
      cluster: "{{ preflight_plan.cluster }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    origin:
      host: "{{ restore_from }}"
      path: "{{ hostvars[restore_from].eventstore_backup_dir | default(omit) }}"
    state: received
  loop: &nodes "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
  when: restore_having | length > 0 and inventory_hostname not in restore_having
  register: restore_streamed

- name: Fetch the backup for the machines that have got no stream
  eventstore.cluster.es_restore:
    <<: *restore
    path: "{{ hostvars[restore_from].eventstore_backup_dir | default(omit) }}"
    state: fetched
  loop: *nodes
  delegate_to: "{{ inventory_hostname if restore_from in ansible_play_hosts else restore_from }}"
  when:
    - restore_having | length > 0
    - inventory_hostname == (restore_from if restore_from in ansible_play_hosts else ansible_play_hosts | first)
    - ansible_play_hosts | map('extract', hostvars, ['restore_streamed', 'results']) | flatten | selectattr('received', 'defined') |
      rejectattr('received') | length > 0

- name: Copy the backup next to the data
  eventstore.cluster.es_restore:
    <<: *restore
    path: "{{ eventstore_backup_dir | default(omit) }}"
    state: copied
  loop: *nodes
  when: &there # --check copies nothing
    - not ansible_check_mode or restore_until is not defined
    - not ansible_check_mode or (restore_having | length == 0 and not restore_found.is_away) or inventory_hostname in restore_having

# All machines stop at the same time, so one that refuses would leave the others down.
- name: Check that the services could start again
  ansible.builtin.import_role: &services
    name: eventstore.cluster.services
    tasks_from: service
  vars: &stopped
    services_state: stopped
  check_mode: true
  when: restore_others | length == 0 and not ansible_check_mode

- name: Stop the services
  ansible.builtin.import_role: *services
  vars: *stopped

- name: Put the backup in the place of the data
  eventstore.cluster.es_restore:
    <<: *restore
    path: "{{ eventstore_backup_dir | default(omit) }}"
    outvote: "{{ preflight_plan.lost | default([]) | length > 0 }}"
    state: restored
  loop: *nodes
  when: *there
