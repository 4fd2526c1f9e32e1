# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows the cluster and its problems. Needs only one of the nodes' HTTP port and ssh. Fails if the cluster is not healthy, or scheduled backups fail.
# On machines that it can reach over ssh, it also finds out why nodes do not run, whether all have the same database, and whether another service would start
# a node at the next boot. It waits 12 s for a machine, and names those that it could not look at. In a migration, it also looks at the other cluster, and
# names the phase. It also fails while a replaced or leaving host, or the old site of a failover, runs a node apart from the cluster.
#   -e eventstore_report=FILE.html   also writes an HTML report, as site, rolling_restart and upgrades do; with FILE.json, the result as data
#   -e status_fail=false             succeeds even if the cluster is not healthy, or backups fail
#   -e status_require_backups=true   also demands a schedule and a recent backup; false ignores the backups
#   eventstore_admin_password        also looks at disks, projections and subscriptions, and compares the options of the running nodes with the plan
#   -e enable_projections=true       restarts faulted and stalled projections
#   -e status_watch=<seconds>        how long a consumer must make no progress to count as stalled (default: 10)
- name: Show the cluster of {{ eventstore_inventory_group | default('eventstore') }}
  hosts: "{{ eventstore_inventory_group | default('eventstore') }},all,localhost" # as in check_group.yml, so that it can fail without a machine
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    status_group: "{{ ansible_play_name.split() | last }}"
    preflight_plan: "{{ lookup('eventstore.cluster.es_planned') }}" # not a fact, so that no later play takes a plan with problems
  tasks:
    - name: Check the options and plan the cluster
      eventstore.cluster.es_step:
        run: planning.begin_status
        group: "{{ status_group }}"
      register: status_begun
      run_once: true
      tags: always

    - name: Inspect the nodes and services of each host # noqa: ignore-errors
      eventstore.cluster.es_step: {run: servers.inspect, jobs: true}
      when: inventory_hostname in status_begun.hosts
      # This run may lack the credentials for the other cluster of a migration, and must not fail because of that.
      ignore_errors: &is_partner "{{ inventory_hostname not in groups[status_group] }}"
      ignore_unreachable: *is_partner

    - name: Show the cluster
      eventstore.cluster.es_step: {run: status.show}
      run_once: true
