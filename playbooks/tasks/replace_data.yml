# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook restore: copies the backup to each machine, stops the services, and puts it in the place of the data.
- name: Find the backup
  ansible.builtin.import_tasks: find_backup.yml
  vars:
    restore_cluster: "{{ preflight_plan.cluster_name }}"

- name: Fetch the backup from a machine that has it
  eventstore.cluster.es_restore:
    <<: &restore
      name: "{{ inventory_hostname }}/{{ item }}"
      backup: "{{ restore_backup }}"
      fetch: "{{ eventstore_backup_fetch | default('backups') }}"
      data: "{{ restore_node.options.Db }}"
      index: "{{ restore_node.options.Index | default(omit) }}"
      config: "{{ restore_node.config }}"
      history: "{{ restore_step.history if restore_others | length == 0 else omit }}"
      version: "{{ preflight_plan.version }}"
      cluster: "{{ preflight_plan.cluster }}"
    path: "{{ hostvars[restore_from].eventstore_backup_dir | default(omit) }}"
    state: fetched
  loop: &nodes "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
  delegate_to: "{{ inventory_hostname if restore_from in ansible_play_hosts else restore_from }}"
  when:
    - restore_having | length > 0
    - inventory_hostname == (restore_from if restore_from in ansible_play_hosts else ansible_play_hosts | first)
    - ansible_play_hosts | difference(restore_having) | length > 0

- name: Copy the backup next to the data
  eventstore.cluster.es_restore:
    <<: *restore
    path: "{{ eventstore_backup_dir | default(omit) }}"
    state: copied
  loop: *nodes
  when: &there # --check copies nothing
    - not ansible_check_mode or (restore_having | length == 0 and not restore_receives) or inventory_hostname in restore_having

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
    state: restored
  loop: *nodes
  when: *there
