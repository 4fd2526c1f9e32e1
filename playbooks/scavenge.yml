# SPDX-License-Identifier: GPL-3.0-or-later
---
# Frees the disk space of deleted events, one node at a time, the leader last. This can take hours, in which no node can be stopped. Choose machines with
# --limit.
#   eventstore_admin_password    password of eventstore_admin_user
#   -e scavenge_stop=true        stops the scheduled jobs that run or wait, and a running scavenge, from version 22.10 on
#   -e scavenge_backup=false     makes no backup first, although backups are scheduled
#   -e scavenge_discard_undeleted=true   scavenges even if that removes events whose deletion was undone
#   -e scavenge_verify=false     does not verify the data first; by default, a corrupt node is skipped
#   -e break_lease=<owner>       releases the lease of a killed run; the error message shows the owner
#   -e scavenge_every=<hours>    skips nodes whose last scavenge ended less than that many hours ago, so that you can continue after an interruption
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: scavenge

- name: Prepare the scavenge
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    preflight_playbook: scavenge
  tasks:
    - name: Read what is deployed
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: look.yml

    - name: Use the directories of the nodes, also before or during a move
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: follow

- name: Make a backup first, where backups are scheduled
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  any_errors_fatal: true # without the backup, no machine is scavenged
  vars:
    preflight_playbook: scavenge
    scavenge_scheduled: "{{ preflight_plan.hosts | zip(preflight_plan.hosts | map('extract', hostvars)
      | map(attribute='eventstore_backup_schedule', default='')) | selectattr(1) | map('first') | list }}"
    __backup_hosts: "{{ scavenge_scheduled | intersect(ansible_play_hosts) }}"
  tasks:
    - name: Refuse now what would be refused after the backup
      when: &needs_backup >-
        scavenge_scheduled | length > 0 and lookup('eventstore.cluster.es_option', 'scavenge_backup')
        and not lookup('eventstore.cluster.es_option', 'scavenge_stop')
      ansible.builtin.import_tasks: tasks/scavenge_check.yml

    - name: Back up before the scavenge
      when: *needs_backup
      block:
        - name: Make the backup
          ansible.builtin.include_tasks: tasks/back_up.yml
      rescue:
        - name: Explain how to scavenge without a backup
          eventstore.cluster.es_refuse:
            msg: >-
              Nothing was scavenged, because the backup before it has failed: {{ ansible_failed_result.msg | default('see above') }}
            remedies:
              - purpose: To go on without one, as after an interrupted scavenge
                discards: the way back to the events that are scavenged
                commands: [{again: true, variables: {scavenge_backup: "false"}}]
          when: scavenge_backup is defined or eventstore_scavenge_backup is defined or 'backup-storage' not in scavenge_backup_codes
          vars:
            scavenge_backup_codes: "{{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='backup_made.codes', default=[]) | flatten }}"

        - name: Warn that the scavenge has no new backup
          ansible.builtin.debug:
            msg: >-
              WARNING: scavenging without a new backup, because the backup disk is unusable. To stop in this case, set eventstore_scavenge_backup to true.

- name: Scavenge all nodes except the leader
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  # A stop goes to all machines, the leader's too, in one task: otherwise a waiting job would take its turn, and a node that is down would end the play.
  serial: "{{ '100%' if lookup('eventstore.cluster.es_option', 'scavenge_stop') else 1 }}"
  vars: &vars
    __scavenge_skips_corrupt: true # read by es_scavenge; such nodes are reported at the end
    scavenge_node: "{{ preflight_plan.hosts[inventory_hostname].nodes | selectattr('name', 'eq', item) | first }}"
    # The first node that is scavenged writes a scavenge point, and the others follow it.
    scavenge_outcomes: >-
      {{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('scavenge_done', 'defined') | map(attribute='scavenge_done.results', default=[])
         | flatten | selectattr('outcome', 'defined') | map(attribute='outcome') | list }}
  tasks:
    - name: Ask which node is leader
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
        await_election: true
      when: not lookup('eventstore.cluster.es_option', 'scavenge_stop')
      run_once: true

    - name: Scavenge the nodes of this host
      eventstore.cluster.es_scavenge: &scavenge
        name: "{{ inventory_hostname }}/{{ item }}"
        state: "{{ 'stopped' if lookup('eventstore.cluster.es_option', 'scavenge_stop') else 'scavenged' }}"
        data: "{{ scavenge_node.options.Db }}"
        index: "{{ scavenge_node.options.Index | default(omit, true) }}"
        sync_only: "{{ 'success' in scavenge_outcomes or 'ended' in scavenge_outcomes }}"
        log: "{{ scavenge_node.log | default(omit, true) }}"
        discard_undeleted: "{{ lookup('eventstore.cluster.es_option', 'scavenge_discard_undeleted') }}"
        verify: "{{ [lookup('eventstore.cluster.es_option', 'scavenge_verify'), eventstore_scavenge_verify | default(''), true]
          | reject('in', ['', none]) | first }}"
        verify_rate: "{{ eventstore_verify_rate | default(0, true) }}"
        every: "{{ lookup('eventstore.cluster.es_option', 'scavenge_every') | default(omit, true) }}"
        user: "{{ eventstore_admin_user | default(omit) }}"
        password: "{{ eventstore_admin_password | default(omit) }}"
        cluster: "{{ preflight_plan.cluster | combine({'break_lease': break_lease | default(none)}) }}"
      loop: &nodes "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='name') }}"
      when:
        - lookup('eventstore.cluster.es_option', 'scavenge_stop') or (ansible_facts.es_gossip.master or {}).host | default('') != inventory_hostname
        - "'stopped' not in scavenge_outcomes" # by another run, whose operator does not want the next node to begin
      register: scavenge_done

- name: Scavenge the leader
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars: *vars
  tasks:
    - name: Scavenge the nodes of this host
      eventstore.cluster.es_scavenge: *scavenge
      loop: *nodes
      when: scavenge_done is skipped and 'stopped' not in scavenge_outcomes
      register: __scavenge_leader

- name: Report the nodes that were left out
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    __scavenge_refused: "{{ [scavenge_done, __scavenge_leader] | map(attribute='results', default=[]) | flatten | selectattr('codes', 'defined') | list }}"
  tasks:
    - name: Fail if a node was skipped
      eventstore.cluster.es_refuse:
        msg: "{{ __scavenge_refused | map(attribute='msg') | join(' ') }}"
      when: __scavenge_refused | length > 0

    - name: Fail if a stop has ended this run early
      eventstore.cluster.es_refuse:
        msg: The nodes of {{ inventory_hostname }} were not scavenged, because someone has stopped the scavenge of another node.
        remedies:
          - purpose: To go on with the nodes that were not scavenged in the last 24 hours
            commands: [{again: true, variables: {scavenge_every: "24"}}]
      when: scavenge_done is skipped and __scavenge_leader is skipped and preflight_plan.hosts[inventory_hostname].nodes | length > 0
