# SPDX-License-Identifier: GPL-3.0-or-later
---
# Takes the cluster from what is deployed to what the inventory says, for a pipeline. It prints what is due, and then runs those of the playbooks below.
# It refuses what needs a person before any change, and names the playbook for that. After an interruption, run it again.
# With --check it prints the list, and makes a dry run of the first entry.
#   -e upgrade_accept=<version>   as for playbook rolling_upgrade; it may stand in the inventory, where it is reviewed with the merge
#   -e break_lease=<owner>        releases the lease of a killed run; the error message shows the owner
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: apply

- name: Find out what is due
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars: # as in the role deploy, which takes over this inspection
    preflight_playbook: site
    preflight_certificates: true
    preflight_sets_up: [repository, timers, passwords]
  tasks:
    - name: Collect the state of each host
      eventstore.cluster.es_step: {run: apply.inspect}
      register: preflight_look

    - name: Check that no change needs a person
      eventstore.cluster.es_step: {run: apply.check}
      run_once: true

    - name: Check the hooks
      ansible.builtin.import_role:
        name: eventstore.cluster.services
        tasks_from: check_hooks.yml
      vars:
        services_has_turn: true # a restart can turn out to be needed later

    - name: Try the certificates, files and services of each host
      eventstore.cluster.es_step: {run: apply.foresee}

    - name: Compare the users and definitions, and show what is due
      eventstore.cluster.es_step: {run: apply.decide}
      run_once: true

# The plays of a playbook that is not due have no hosts; see the filter es_hosts.
- name: Upgrade
  ansible.builtin.import_playbook: rolling_upgrade.yml
  vars: {__apply_part: rolling_upgrade}

- name: Add hosts
  ansible.builtin.import_playbook: scale.yml
  vars: {__apply_part: scale}

- name: Deploy
  ansible.builtin.import_playbook: site.yml
  vars: {__apply_part: site, preflight_playbook: site}

- name: Restart
  ansible.builtin.import_playbook: rolling_restart.yml
  vars: {__apply_part: rolling_restart}

- name: Set the projections and subscriptions
  ansible.builtin.import_playbook: definitions.yml
  vars: {__apply_part: definitions}

- name: Show the result
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Show the cluster, and what was done
      eventstore.cluster.es_step: {run: apply.conclude}
      run_once: true
