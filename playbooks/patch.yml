# SPDX-License-Identifier: GPL-3.0-or-later
---
# Installs the updates of the distribution, one machine at a time, the leader's last, and reboots machines that need it. After an interruption, run it again.
# With --check, it shows which updates are pending, and which machines must reboot and why.
#   eventstore_turn: {patch: [tasks/my_updates.yml]}   runs these task files on each machine instead of the updates
#   -e patch_reboot_timeout=<s>   for a machine that boots slowly (default: 600)
#   -e break_lease=<owner>        releases the lease of a killed run; the error message shows the owner
# A machine stays stopped until its update has finished, whoever else runs a playbook. es_service stops it only if all other nodes are in sync.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: patch

- name: Check the whole cluster before anything is stopped
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    preflight_playbook: patch
    services_hold: patch
    quorum_stopping: "{{ ansible_play_hosts if eventstore_turn.patch | default([]) else
      (patch_machines | selectattr('patch_found.updates') | list + patch_machines | selectattr('patch_found.reboot') | list)
      | map(attribute='inventory_hostname') }}"
    patch_machines: "{{ ansible_play_hosts | map('extract', hostvars) }}"
  tasks:
    - name: Check the hosts
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines

    # An interrupted run has left a machine stopped: without it no other one can be stopped.
    - name: Start stopped services
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: service
      when: preflight_together.absent[inventory_hostname] | default('') != 'hung' # it would never answer

    - name: Check for pending updates and reboots
      eventstore.cluster.es_patch:
        update: "{{ eventstore_turn.patch | default([]) | length == 0 }}"
      check_mode: true
      register: patch_found
      changed_when: ansible_check_mode and patch_found.updates is defined and patch_needed
      vars: &needed
        services_hold: patch
        patch_needed: "{{ patch_found.updates | length > 0 or patch_found.reboot | length > 0 or eventstore_turn.patch | default([]) | length > 0 }}"

    - name: Check the hooks before the first stop
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: check_hooks.yml
      vars:
        <<: *needed
        services_has_turn: "{{ patch_needed }}"
        services_hook_kinds: [before, patch, after]

    - name: Wait until the nodes are in sync
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_restarts: true
        quorum_done: patched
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

- name: Update each host that needs it, the leader's last
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_leader_last(groups, hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars:
    <<: *needed
    rolling_last_turn: "{{ inventory_hostname == ansible_play_hosts_all | last }}"
  tasks:
    - &turn
      name: Update this host if it needs it
      ansible.builtin.import_role:
        name: eventstore.cluster.rolling
        tasks_from: update
      vars:
        rolling_patch: "{{ patch_needed }}"

- name: Update a host whose node has become leader in the meantime
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  vars:
    <<: *needed
    rolling_last_turn: true
  tasks:
    - name: End the play if no host is left
      ansible.builtin.meta: end_play
      when: ansible_play_hosts_all | map('extract', hostvars) | selectattr('services_patched.postponed', 'defined') | length == 0

    - *turn

- name: Show the cluster
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Check that the installed updates are in effect
      eventstore.cluster.es_patch:
        update: false
        verify: true
      check_mode: true
      changed_when: false
      when: not ansible_check_mode

    - name: Wait until the cluster is stable
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_done: patched, where that was needed,
      when: not ansible_check_mode
