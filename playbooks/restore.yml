# SPDX-License-Identifier: GPL-3.0-or-later
---
# Replaces the data of all nodes with a backup: copies it, stops the servers, and starts them with it. The old data stay, in before-restore-TIME. Machines that
# do not have the backup in eventstore_backup_dir get it from the controller, or through it from a machine that has it. After an interruption, run it again.
#   eventstore_backup_receive        command that brings back a backup which no machine has any more
#   eventstore_backup_fetch          directory on the controller with fetched backups (default: backups)
#   -e backup_name=<name>            the backup; without it, the error lists those that exist
#   -e stop_cluster=<cluster name>   required to restore the whole cluster
#   -e restore_again=<cluster name>  required to restore the same backup once more after its restore has finished
# With --limit it restores one node, if the others have quorum.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: restore

- name: Restore the data
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # all machines get the same data, or none does
  vars_files: [vars/find_backup.yml]
  vars:
    restore_node: "{{ preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', item) | first }}"
    restore_backup: "{{ clone_backup | default(backup_name) | default('') }}" # playbook clone has made its own
    restore_others: "{{ preflight_plan.hosts | difference(ansible_play_hosts_all) }}"
    new_cluster: "{{ stop_cluster | default('') }}" # all nodes get the database of the backup, which can be another one than theirs
    services_hold: "{{ 'clone' if clone_backup is defined else 'restore' }}"
  tasks:
    - name: Check that no archive would undo the restore
      ansible.builtin.fail:
        msg: >-
          Nothing was restored. {{ preflight_plan.cluster_name }} has an archive (section Archive). A node that starts takes from it what the backup does not
          have, so deleted events would be deleted again. To restore a single node, let it copy all events: playbook start with -e start_empty=<host>.
      vars:
        restore_options: "{{ preflight_plan.hosts.values() | map(attribute='nodes') | flatten | map(attribute='options') }}"
        restore_archives: "{{ restore_options | selectattr('Archive', 'defined') | map(attribute='Archive') | selectattr('Enabled', 'defined') }}"
      when: restore_archives | map(attribute='Enabled') | select('in', [true, 'true', 'True']) | length > 0
      run_once: true

    - name: Check that a start does not change the version of a node
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_only_version: true

    - name: Check that the other nodes keep their quorum
      ansible.builtin.fail:
        msg: >-
          Nothing was restored. Without these machines {{ preflight_plan.cluster_name }} has no quorum, and the nodes of {{ restore_others | join(', ') }} could
          replace the backup with what they have. Restore all machines at once, without --limit.
      vars:
        restore_in_sync: "{{ ansible_facts.es_gossip.members | selectattr('in_sync') | selectattr('host', 'in', ansible_play_hosts_all) }}"
      when:
        - restore_others | length > 0
        - not ansible_facts.es_gossip.has_quorum or restore_in_sync | length > ansible_facts.es_gossip.can_lose
      run_once: true

    - name: Require the name of the cluster to restore all of it
      ansible.builtin.fail:
        msg: >-
          Nothing was restored. This replaces all data of {{ preflight_plan.cluster_name }} with those of a backup. If you want that, type the cluster's name:
          -e stop_cluster={{ preflight_plan.cluster_name }}; --check shows what would be done.
      when:
        - restore_others | length == 0
        - stop_cluster | default('') != preflight_plan.cluster_name
        - not ansible_check_mode
      run_once: true

    - name: Find out how far this restore has come
      ansible.builtin.import_tasks: tasks/restore_step.yml

    - name: Replace the data, unless an interrupted run has done so on all machines
      ansible.builtin.include_tasks: tasks/replace_data.yml
      when: not restore_step.is_put

    - name: Start the services
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service

    - name: Wait until all nodes are in sync
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: healthy # with quorum alone, the last node can still copy data
        quorum_done: "{{ 'restored by the interrupted run, and started with all events written since,' if restore_step.is_put else 'restored' }}"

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

    - name: Check that the restore which was asked for once more has been done
      ansible.builtin.fail:
        msg: >-
          restore_again was given, but this run has only finished the interrupted restore {{ restore_step.history }}. The cluster is healthy, and has all events
          written since. Run the playbook again only if you want to take these away.
      when: restore_step.is_put and restore_again | default('') != ''
      run_once: true
