# SPDX-License-Identifier: GPL-3.0-or-later
---
# Upgrades the cluster to the eventstore_version of the inventory, one machine at a time, the leader's last. Use full_stop_upgrade for an upgrade that
# needs a full stop. With --check it only shows the plan. After an interruption, run it again.
#   -e upgrade_accept=<version>    confirms that the prerequisites are met and the irreversible changes are accepted
#   -e upgrade_shortest=true       takes the route with the fewest upgrades, even if it stops all nodes
#   -e upgrade_from=<version>      the version of stopped nodes, if no machine shows it
#   -e upgrade_abandon=<version>   takes the nodes of a half-done upgrade to this version back to eventstore_version
#   -e upgrade_pause=true          ends when a node of the new version leads, and one host still has the old version
#   -e accept_loss=<codes>         goes on although these findings in the log of 5.x or earlier lose events
#   -e upgrade_ignore_projections=<names>   goes on although these projections fault on the new version
#   -e lost=<hosts>                machines that never return; they are left out
# If a machine fails in the new version, it is started in the old one, and the upgrade stops.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: rolling_upgrade

- name: Plan the upgrade and install the new version next to the old one
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  max_fail_percentage: 0
  vars:
    preflight_playbook: rolling_upgrade
    __rolling_upgrade_resumes: true # the last play enables the projections, so es_upgrade may stop them
  tasks:
    - name: Check the hosts
      ansible.builtin.import_role:
        name: eventstore.cluster.preflight
        tasks_from: machines
      vars:
        preflight_other_version: true
        preflight_certificates: true

    - name: Plan the upgrade, install the new version, and start stopped hosts
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: prepare.yml

- name: Upgrade one host at a time, the leader last
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_leader_last(groups, hostvars | default({}))
    | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  tasks:
    - name: Upgrade this host
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: next.yml
      vars:
        upgrade_last_turn: "{{ inventory_hostname == ansible_play_hosts_all | last }}"

- name: Upgrade a host whose node has become leader in the meantime
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  serial: 1
  tasks:
    - name: Upgrade this host
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: rest.yml
      vars:
        upgrade_last_turn: true

- name: Wait until the cluster is stable
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Enable the projections that the upgrade has stopped
      eventstore.cluster.es_upgrade:
        step: resume
      when: upgrade_reviewed.disabled | default([]) | length > 0
      run_once: true

    - name: Wait until the cluster is stable
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_settle: 5
        upgrade_is_paused: "{{ upgrade_hop | length > 0 and lookup('eventstore.cluster.es_option', 'upgrade_pause') }}"
        quorum_version: "{{ not upgrade_is_paused }}"
        quorum_done: "{{ '' if upgrade_is_paused else ('taken back to ' if upgrade_abandon | default('') else 'upgraded to ') ~ preflight_plan.version
          if upgrade_hop | length > 0 else 'checked, with nothing to upgrade,' }}"

    - name: Finish the upgrade
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: finish.yml
