# SPDX-License-Identifier: GPL-3.0-or-later
---
# Moves the data of the nodes to other directories, for example on a larger disk, one machine at a time, the leader's last. Change eventstore_data_dir, data_dir
# in eventstore_nodes, or the option Index, and run this instead of site. Most data are copied while the nodes run, and the old copy stays. After an
# interruption, run it again. With --check, it shows what would move.
#   -e break_lease=<owner>   releases the lease of a killed run; the error message shows the owner
# A machine is stopped only if all other voters are in sync; es_service checks that. Nodes that are down, as on a full disk, move first and without hooks.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: move_data

- name: Copy the data while the nodes run
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true
  vars:
    services_hold: move_data
    preflight_playbook: move_data
    preflight_sets_up: [timers]
    __move_data_absence: "{{ preflight_together.absent[inventory_hostname] | default('') }}"
    __move_data_goes_first: "{{ __move_data_absence == 'down' and move_found.moves | length > 0 }}"
    quorum_stopping: "{{ ansible_play_hosts | map('extract', hostvars) | selectattr('move_found.moves') | selectattr('services_patched', 'undefined')
      | map(attribute='inventory_hostname') }}"
  tasks:
    - name: Check that a start does not change the version of a node
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: last
      any_errors_fatal: false # its last task says how to continue without a host that cannot be reached

    - name: Check that no host has dropped out
      eventstore.cluster.es_refuse:
        msg: "{{ ansible_play_hosts_all | reject('in', ansible_play_hosts) | join(', ') }} could not be checked. The error is above. Nothing was changed."
      when: ansible_play_hosts | length < ansible_play_hosts_all | length
      run_once: true

    - name: Check what has to move, and that it fits
      eventstore.cluster.es_move_data: &planned
        nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
        files: "{{ preflight_plan.hosts[inventory_hostname] | eventstore.cluster.es_files }}"
        version: "{{ preflight_plan.version }}"
      check_mode: true
      changed_when: ansible_check_mode and move_found.moves | default([]) | length > 0
      register: move_found

    # They may be unable to start where they are, and the quorum may need more than one of them.
    - name: Move the data of the nodes that are down, and start them there
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: patch.yml
      vars:
        services_work: move.yml
        services_redefine: [directories]
        services_moves: "{{ move_found.moves }}"
        services_is_down: true
      when: __move_data_goes_first and not ansible_check_mode

    - name: Copy the data of the other nodes to the planned directories
      eventstore.cluster.es_move_data: *planned
      when: move_found.moves | length > 0 and not __move_data_goes_first and not ansible_check_mode

    # An interrupted run has left a machine stopped: without it no other one can be stopped.
    - name: Start stopped services
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service
      vars:
        services_unmoved: "{{ move_found.moves }}"
      when: not __move_data_goes_first and __move_data_absence != 'hung' # that one would never answer

    - name: Check the hooks before the first stop
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: check_hooks.yml
      vars:
        services_has_turn: "{{ inventory_hostname in quorum_stopping }}"

    - name: Wait until the nodes are in sync
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_done: "{{ 'moved to the planned directories, where that is needed,' if ansible_check_mode else 'checked' }}"
        quorum_show: "{{ ansible_check_mode }}"

    - name: Finish the hooks of an earlier run
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: finish_all_hooks.yml
      when: ansible_play_hosts | map('extract', hostvars) | map(attribute='services_hooks.is_unfinished', default=false) is any

    - name: Check the subscriptions before the first stop
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: backlogs

- name: Move the data on all hosts except the leader
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_leader_last(groups, hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars: &move
    rolling_patch: "{{ move_found.moves | length > 0 }}"
    rolling_done: moved
    services_work: move.yml
    services_redefine: [directories]
    services_hold: move_data
    services_moves: "{{ move_found.moves }}"
  tasks: &turn
    - name: End the play if nothing is changed
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - name: Move the data of this host if that is planned
      ansible.builtin.import_role:
        name: eventstore.cluster.rolling
        tasks_from: patch
        rolespec_validate: false # it would be printed for each machine

- name: Move the data of the leader's host
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars:
    <<: *move
    rolling_last_turn: true
  tasks: *turn

- name: Show the cluster, and where the former data are
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: End the play if nothing was changed
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - name: Find the directories in which the nodes run
      eventstore.cluster.es_move_data: *planned
      check_mode: true
      changed_when: false
      when: move_found.moves | length > 0
      register: move_left

    - name: Check that the nodes have left their former directories
      eventstore.cluster.es_refuse:
        msg: >-
          The data of {{ inventory_hostname }} are still in {{ move_left.moves | map(attribute='from') | join(', ') }}. Remove nothing, and run this
          playbook again.
      when: move_left.moves | default([]) | length > 0

    # Also after a run that was killed between the configuration of a node and these.
    - name: Point the timers and the exporter at the new directories
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: deploy
      vars:
        services_parts: [services]

    - name: Show the former data
      eventstore.cluster.es_report:
        outcome: "{{ ['The former data of ' ~ inventory_hostname ~ ' are still there. Remove them when you no longer need them:'] + move_found.former }}"
      when: move_found.former | length > 0

    - name: Wait until the cluster is stable
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_done: checked, with its data in the planned directories,
