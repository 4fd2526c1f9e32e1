# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows the cluster and its problems. Needs only one of the nodes' HTTP port and ssh. Fails if the cluster is not healthy. On machines that it can reach over
# ssh, it also finds out why nodes do not run, whether all have the same database, and whether another service would start a node at the next boot. It waits
# 12 s for a machine, and names those that it could not look at. In a migration, it also looks at the other cluster, and names the phase.
#   -e eventstore_report=FILE.html   also writes an HTML report, as site, rolling_restart and upgrades do
#   -e status_fail=false             succeeds even if the cluster is not healthy
#   -e status_require_backups=true   also fails if backups do not work
#   eventstore_admin_password        also looks at disks, projections and subscriptions, and compares the options of the running nodes with the plan
#   -e enable_projections=true       restarts faulted and stalled projections
#   -e status_watch=<seconds>        how long a consumer must make no progress to count as stalled (default: 10)
- name: Show the cluster of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ eventstore_inventory_group | default('eventstore') }},all,localhost" # as in check_group.yml, so that it can fail without a machine
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    status_group: "{{ ansible_play_name.split() | last }}"
    status_missing: "{{ groups | eventstore.cluster.es_group_problems(status_group, ansible_play_hosts_all)
      or lookup('eventstore.cluster.es_command', 'status').problems }}"
    status_planning: "{{ {'problems': status_missing, 'endpoints': []} if status_missing else groups[status_group] | eventstore.cluster.es_plan(hostvars)
      | eventstore.cluster.es_plan_for('status', ansible_play_hosts_all) }}"
    status_plan: "{{ lookup('eventstore.cluster.es_once', 'status_planning') }}"
    preflight_plan: "{{ status_plan }}" # not a fact, so that no later play takes a plan with problems
    # Most inventory errors leave the addresses usable, and an operator who has just removed a dead host still needs to see the cluster.
    status_can_ask: "{{ status_plan.endpoints | length > 0 }}"
    status_asked:
      until: none
      user: "{{ eventstore_admin_user | default(omit) }}"
      password: "{{ eventstore_admin_password | default(omit, true) }}"
      enable: "{{ ['*'] if lookup('eventstore.cluster.es_option', 'enable_projections') else [] }}"
      status: true
      problems: "{{ ansible_play_hosts | map('extract', hostvars, ['status_services', 'problems']) | select('defined') | flatten }}"
      healthy: "{{ lookup('eventstore.cluster.es_option', 'status_fail') }}"
      backups: "{{ lookup('eventstore.cluster.es_option', 'status_require_backups') }}"
  tasks:
    - name: Inspect the nodes and services of each host
      eventstore.cluster.es_servers:
        nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes if __status_is_own else [] }}"
        jobs: true
      vars:
        __status_is_own: "{{ inventory_hostname in groups.get(status_group, []) }}"
        __status_source: "{{ hostvars[groups[status_group][0]].eventstore_migrate_from | default('') }}"
        # The other cluster of a migration. This run may lack its credentials, and must not fail because of that.
        __status_is_partner: "{{ __status_source != status_group
          and (inventory_hostname in groups.get(__status_source, []) or eventstore_migrate_from | default('') == status_group) }}"
      when: status_can_ask and (__status_is_own or __status_is_partner)
      ignore_errors: "{{ not __status_is_own }}"
      ignore_unreachable: "{{ not __status_is_own }}"
      register: status_services

    - name: Compare the backup repository with the log
      eventstore.cluster.es_cut:
        step: check_protection
        cluster: "{{ preflight_plan.cluster_name }}"
        repository: "{{ preflight_plan.hosts[inventory_hostname].config_dir }}/repository.json"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
        registered: status_services
      when: status_services.nodes | default([]) | length > 0 and eventstore_backup_repository | default('', true) | length > 0
      register: status_repository

    - name: Show the cluster
      eventstore.cluster.es_report:
        wait: "{{ status_asked if status_can_ask else omit }}"
        path: "{{ eventstore_report | default(omit) if status_can_ask else omit }}"
        failure: "{{ status_plan.problems | eventstore.cluster.es_problems }}"
      run_once: true
