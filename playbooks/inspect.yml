# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows what was written by stream and type, which streams were deleted, and what fills the disk. Reads the files of the node with the newest
# log; choose another machine with --limit. Changes nothing there, and needs no running server.
#   -e since=<point> -e before=<point> only this span; a point is a time with a zone, as 2026-12-18T14:05Z, or a position
#   -e until=<point>                   the same as before; Ansible warns that this name is reserved
#   -e backup_name=<name>              a backup in place of a node's log, or latest
#   -e aside=before-restore-<time>     data that promote or restore has put aside, in place of a node's log
#   -e show=deletions, -e show=sizes   one part in full
#   -e stream=<name>                   only this stream
#   -e export=<file>                   with stream or since: writes the events, with their data, to a new file on the controller, as JSON lines
#   eventstore_report                  file on the controller for an HTML report, with a drawing of the writes over time
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: inspect

- name: Inspect the log
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    inspect_results: "{{ ansible_play_hosts | map('extract', hostvars, 'inspect_found') }}"
  tasks:
    - name: Look for the log on each host
      eventstore.cluster.es_inspect:
        <<: &asked
          cluster: "{{ preflight_plan.cluster_name }}"
          data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') }}"
          path: "{{ eventstore_backup_dir | default(omit) }}"
          backup: "{{ backup_name | default(omit) }}"
          aside: "{{ lookup('eventstore.cluster.es_option', 'aside') or omit }}"
          since: "{{ lookup('eventstore.cluster.es_option', 'since') or omit }}"
          before: "{{ lookup('eventstore.cluster.es_option', 'before') or omit }}"
          stream: "{{ lookup('eventstore.cluster.es_option', 'stream') or omit }}"
          show: "{{ lookup('eventstore.cluster.es_option', 'show') or omit }}"
          export: "{{ lookup('eventstore.cluster.es_option', 'export') or omit }}"
        locate: true
      ignore_unreachable: true # another host can be read instead
      register: inspect_found

    - name: Find the leader, to avoid reading from it
      eventstore.cluster.es_gossip_facts:
        cluster: "{{ preflight_plan.cluster }}"
      when: inspect_results | map(attribute='condition.end', default=0) | select('gt', 2**30) | length > 1
      failed_when: false # the log can be read without a running cluster
      run_once: true

    - name: Read the log
      eventstore.cluster.es_inspect:
        <<: *asked
        fetch: "{{ eventstore_backup_fetch | default('backups') }}"
        rank: "{{ inspect_found.rank | default([]) }}"
        report: "{{ eventstore_report | default(omit, true) }}"
        backup_times: "{{ inspect_results | map(attribute='backups', default=[]) | flatten }}"
        located: "{{ dict(ansible_play_hosts | zip(inspect_results)) }}"
        leader: "{{ ansible_facts.es_gossip.master.host | default('', true) }}"
