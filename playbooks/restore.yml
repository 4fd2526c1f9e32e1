# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replaces the data of all nodes with a backup: copies it, stops the servers, and starts them with it. The old data stay, in before-restore-TIME. Machines that
# do not have the backup in eventstore_backup_dir get it from a machine that has it, or from the controller. After an interruption, run it again.
#   eventstore_backup_receive        command that brings back a backup which no machine has any more
#   eventstore_backup_list           command that prints the names of these backups
#   eventstore_backup_fetch          directory on the controller with fetched backups (default: backups)
#   -e backup_name=<name>            the backup, or latest; without it, the error lists those that exist
#   -e restore_until=<point>         keeps what was written before this time, with its zone, or position; backup_name is then optional
#   -e stop_cluster=<cluster name>   required to restore the whole cluster
#   -e restore_again=<cluster name>  required to restore the same backup once more after its restore has finished
#   -e lost=<hosts>                  machines that never return; they are left out
# With --limit it restores one node, if the others have quorum.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: restore

- name: Restore the data
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # all machines get the same data, or none does
  vars_files: [vars/find_backup.yml]
  vars:
    restore_node: "{{ preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', item) | first }}"
    restore_cluster: "{{ preflight_plan.cluster_name }}"
    restore_wanted: "{{ clone_backup | default(cut_backup) | default(backup_name) | default('') }}" # clone and restore_until make their own
    new_cluster: "{{ stop_cluster | default('') }}" # all nodes get the database of the backup, which can be another one than theirs
    services_hold: "{{ 'clone' if clone_backup is defined else 'restore' }}"
    preflight_playbook: "{{ services_hold }}"
  tasks:
    - name: Check that the nodes would keep what is restored
      eventstore.cluster.es_restore:
        name: "{{ inventory_hostname }}/{{ item }}"
        backup: ""
        data: "{{ restore_node.options.Db }}"
        index: "{{ restore_node.options.Index | default(omit) }}"
        config: "{{ restore_node.config }}"
        options: "{{ restore_node.options }}"
        environment: "{{ restore_node.environment }}"
        home: "{{ preflight_plan.hosts[inventory_hostname].software.home }}"
        version: "{{ preflight_plan.version }}"
        cluster: "{{ preflight_plan.cluster }}"
        state: checked
      loop: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
      when: restore_others | length == 0

    - name: Check that a start does not change the version of a node
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_only_version: true

    - name: Check that the other nodes keep their quorum
      eventstore.cluster.es_refuse:
        msg: >-
          Nothing was restored. Without these machines {{ preflight_plan.cluster_name }} is not known to have quorum, and the nodes of
          {{ restore_others | join(', ') }} could replace the backup with what they have.
        remedies:
          - purpose: To restore all machines at once
            commands: [{again: true, without_limit: true}]
          - purpose: If the others never return
            discards: "the data on {{ restore_others | join(', ') }}"
            commands: [{again: true, without_limit: true, variables: {lost: "{{ (restore_others + preflight_plan.lost | default([])) | join(',') }}"}}]
      vars:
        restore_in_sync: "{{ ansible_facts.es_gossip.members | selectattr('in_sync') | selectattr('host', 'in', ansible_play_hosts_all) }}"
      when:
        - restore_others | length > 0
        - not ansible_facts.es_gossip.has_quorum or restore_in_sync | length > ansible_facts.es_gossip.can_lose
      run_once: true

    - name: Find the backup
      ansible.builtin.import_tasks: tasks/find_backup.yml

    - name: Find out how far this restore has come
      ansible.builtin.import_tasks: tasks/restore_step.yml

    - name: Get the backup, unless an interrupted run has replaced the data on all machines
      ansible.builtin.import_tasks: tasks/get_backup.yml
      when: not restore_step.is_put

    - name: Find out what this restore does
      ansible.builtin.include_tasks: tasks/preview.yml
      when: clone_backup is not defined and not restore_step.is_put and not (ansible_check_mode and restore_found.is_away)

    - name: Require the name of the cluster to restore all of it
      eventstore.cluster.es_refuse:
        msg: "{{ ([restore_refusal] + restore_preview.lines | default([])) | join('\n') }}"
        remedies:
          - purpose: If you want that, type the cluster's name
            discards: all events that the backup lacks
            commands: [{again: true, variables: {stop_cluster: "{{ preflight_plan.cluster_name }}"}}]
      vars:
        restore_refusal: Nothing was restored. This replaces all data of {{ preflight_plan.cluster_name }} with those of a backup.
      when:
        - restore_others | length == 0
        - stop_cluster | default('') != preflight_plan.cluster_name
        - not ansible_check_mode
      run_once: true

    - name: Derive a backup that ends at restore_until, and find that one
      ansible.builtin.include_tasks: "tasks/{{ restore_file }}"
      loop: [cut.yml, find_backup.yml]
      loop_control:
        loop_var: restore_file
      when: clone_backup is not defined and restore_until is defined and not restore_step.is_put and not ansible_check_mode

    - name: Replace the data, unless an interrupted run has done so on all machines
      ansible.builtin.include_tasks: tasks/replace_data.yml
      when: not restore_step.is_put

    - name: Start the services
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service

    - name: Wait for the cluster
      block:
        - name: Wait until all nodes are in sync
          ansible.builtin.import_role:
            name: eventstore.cluster.quorum
            tasks_from: end
          vars:
            quorum_until: healthy # with quorum alone, the last node can still copy data
            quorum_done: "{{ 'restored by the interrupted run, and started with all events written since,' if restore_step.is_put else 'restored' }}"
      rescue:
        - name: Say that the restore has not finished
          ansible.builtin.fail:
            msg: >-
              {{ ansible_failed_result.msg | default('') }} {{ 'The nodes were started with the backup, and may still be opening it. To finish, run this
              playbook again with the same arguments: it keeps the events that were written since.'
              if restore_others | length == 0 and not ansible_check_mode else '' }}
          run_once: true

    - name: Note that the restore has finished
      eventstore.cluster.es_restore:
        name: "{{ inventory_hostname }}/{{ item }}"
        backup: "{{ restore_backup }}"
        data: "{{ restore_node.options.Db }}"
        config: "{{ restore_node.config }}"
        version: "{{ preflight_plan.version }}"
        cluster: "{{ preflight_plan.cluster }}"
        state: finished
      loop: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
      when: restore_others | length == 0

    - name: Tidy up, and say what clients must do
      ansible.builtin.import_tasks: tasks/after_restore.yml

    - name: Check that the restore which was asked for once more has been done
      ansible.builtin.fail:
        msg: >-
          restore_again was given, but this run has only finished the interrupted restore {{ restore_step.history }}. The cluster is healthy, and has all events
          written since. Run the playbook again only if you want to take these away.
      when: restore_step.is_put and restore_again | default('') != ''
      run_once: true
