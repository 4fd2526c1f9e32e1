# SPDX-License-Identifier: GPL-3.0-or-later
---
# Makes an upgrade that needs a full stop: stops all nodes, then starts them in the eventstore_version of the inventory. Clients can neither read
# nor write until it ends. With --check it only shows the plan. After an interruption, run it again.
#   -e stop_cluster=<cluster name>   permits the full outage
#   -e upgrade_accept=<version>      confirms that the prerequisites are met and the irreversible changes are accepted
#   -e upgrade_shortest=true         takes the route with the fewest upgrades, even if it stops all nodes
#   -e upgrade_from=<version>        the version of stopped nodes, if no machine shows it
#   -e accept_loss=<codes>           goes on although these findings in the log of 5.x or earlier lose events
#   -e upgrade_ignore_projections=<names>   goes on although these projections fault on the new version
# One machine starts first. If it fails, the others can return to the old version, because they have not seen the new one.
#   -e lost=<hosts>                  machines that never return; they are left out
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: full_stop_upgrade

- name: Plan the upgrade and install the new version next to the old one
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  max_fail_percentage: 0
  vars: &full_stop
    upgrade_stop_all: true
    preflight_playbook: full_stop_upgrade
    services_hold: full_stop_upgrade
    services_hold_arguments:
      stop_cluster: "{{ preflight_plan.cluster_name }}"
      upgrade_accept: "{{ upgrade_accept | default('') }}"
      upgrade_from: "{{ upgrade_from | default('') }}"
      upgrade_shortest: "{{ 'true' if lookup('eventstore.cluster.es_option', 'upgrade_shortest') else '' }}"
      lost: "{{ preflight_plan.lost | default([]) | join(',') }}"
  tasks:
    - name: Plan the upgrade
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: main.yml

    - name: Install the new version next to the old one
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: stage.yml

- name: Stop all nodes and start them with the new version
  hosts: "{{ eventstore_inventory_group | default('eventstore') | eventstore.cluster.es_without_lost(hostvars | default({})) }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: *full_stop
  tasks:
    - name: Stop the nodes of the previous version
      ansible.builtin.include_role:
        name: eventstore.cluster.upgrade
        tasks_from: stop.yml
      when: not ansible_check_mode

    - name: Start the nodes in the new version
      ansible.builtin.include_role:
        name: eventstore.cluster.upgrade
        tasks_from: start.yml
      when: not ansible_check_mode

    - name: Wait until the cluster is stable
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready
        quorum_settle: 5
        quorum_version: true
        quorum_done: "{{ 'upgraded to ' ~ preflight_plan.version if upgrade_hop | length > 0 else 'checked, with nothing to upgrade,' }}"
      # With --check the nodes of the previous version still run, and those of 5.x do not answer as later ones do.
      when: not ansible_check_mode or (upgrade_previous.endpoints | default(preflight_plan.endpoints)) == preflight_plan.endpoints

    - name: Say what a dry run would do
      eventstore.cluster.es_report:
        outcome: "{{ preflight_plan | eventstore.cluster.es_outcome('upgraded to ' ~ preflight_plan.version,
          ansible_play_hosts_all, ansible_play_hosts, check=true) }}"
      when: quorum_health is skipped
      run_once: true

    - name: Finish the upgrade
      ansible.builtin.import_role:
        name: eventstore.cluster.upgrade
        tasks_from: finish.yml
