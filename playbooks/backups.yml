# SPDX-License-Identifier: GPL-3.0-or-later
---
# Lists the backups on all machines: name, machine, database, position, size, and when each was verified and sent. Also shows the jobs that have failed.
#   eventstore_backup_list  command that prints the names of the backups in other storage, which are then listed too
#   eventstore_report       file on the controller for an HTML report, with a timeline of what can be restored
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: backups

- name: List the backups
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: List the backups in the repository
      eventstore.cluster.es_cut:
        step: check_stored
        cluster: "{{ preflight_plan.cluster_name }}"
        repository: "{{ preflight_plan.hosts[inventory_hostname].config_dir }}/repository.json"
        location: "{{ eventstore_backup_repository }}"
        as_of: "{{ repository_as_of | default('') | string }}"
      when: eventstore_backup_repository | default('', true) | length > 0
      register: backups_stored
      run_once: true

    - name: Read the backups of each host
      eventstore.cluster.es_backup_info:
        cluster: "{{ preflight_plan.cluster_name }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') | first | default(omit) }}"
      register: backups_found

    - name: List the backups in other storage
      eventstore.cluster.es_backup_info:
        cluster: "{{ preflight_plan.cluster_name }}"
        command: "{{ eventstore_backup_list }}"
      when: eventstore_backup_list | default('', true) | length > 0
      register: backups_away
      run_once: true

    - name: Read the last events of each host's logs
      eventstore.cluster.es_cut:
        step: list_ends
        cluster: "{{ preflight_plan.cluster_name }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
      register: backups_ends

    - name: Show the backups
      eventstore.cluster.es_jobs:
        stored: "{{ backups_stored.stored | default(omit) }}"
        away: "{{ backups_away.away | default(omit) }}"
        registered: backups_found
        ends: backups_ends
        table: true
      run_once: true

    - name: Read the time ranges of each host's logs and backups
      eventstore.cluster.es_cut:
        step: find_spans
        cluster: "{{ preflight_plan.cluster_name }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
      register: backups_spans

    - name: Show the time ranges that can be restored
      eventstore.cluster.es_cut:
        step: show_spans
        cluster: "{{ preflight_plan.cluster_name }}"
        fetch: "{{ eventstore_backup_fetch | default('backups') }}"
        registered: backups_spans
        stored: "{{ backups_stored.stored | default(omit) }}"
      register: backups_restorable
      run_once: true

    - name: Write the HTML report
      eventstore.cluster.es_jobs:
        stored: "{{ backups_stored.stored | default(omit) }}"
        away: "{{ backups_away.away | default(omit) }}"
        registered: backups_found
        spans: "{{ backups_restorable.spans | default(omit) }}"
        report: "{{ eventstore_report }}"
      when: eventstore_report | default('', true) | length > 0
      run_once: true

    - name: Check that the repository was read
      eventstore.cluster.es_refuse:
        msg: This list is incomplete, because the repository could not be read. The reason is above.
      when: backups_stored.stored.error | default(none) is mapping
      run_once: true
