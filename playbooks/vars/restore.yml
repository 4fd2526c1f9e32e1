# SPDX-License-Identifier: GPL-3.0-or-later
---
# What the operator has asked of restore or clone. The steps are in plugins/module_utils/recovery/restore/steps/schedule.py.
__restore_request:
  source: "{{ __restore_source }}"
  clone_of: "{{ eventstore_clone_of if services_hold == 'clone' else '' }}"
  copy: "{{ __restore_copy | default('') }}" # the backup that clone has made
  backup: "{{ backup_name | default('') }}"
  until: "{{ restore_until | string if restore_until is defined else omit }}"
  confirmed: "{{ stop_cluster | default('') }}"
  again: "{{ restore_again | default('') }}"
  discard: "{{ restore_discard | default('') }}"
  fetch: "{{ eventstore_backup_fetch | default('backups', true) }}"
  list: "{{ eventstore_backup_list | default('', true) }}"
  receive: "{{ eventstore_backup_receive | default('', true) }}"
  repository: "{{ eventstore_backup_repository | default('', true) }}"
  as_of: "{{ repository_as_of | default('') | string }}"
  report: "{{ eventstore_report | default('', true) }}"
# What the steps pass on to es_preflight and es_service.
__restore_host:
  cluster: "{{ __services_cluster }}"
  start_empty: "{{ start_empty is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'start_empty') }}"
  checks:
    only_version: true # a start must not change the version of a node
    last_version: "{{ preflight_last_version | default('') }}"
    other_version: "{{ preflight_other_version | default(false) }}"
    accepted: "{{ upgrade_accept | default('') }}"
    new_cluster: "{{ new_cluster }}"
    playbook: "{{ preflight_playbook }}"
    hold: "{{ services_hold }}"
    release_hold: "{{ lookup('eventstore.cluster.es_option', 'release_hold') | join(',') }}"
# The hosts that a restore with --limit leaves as they are.
__restore_others: "{{ preflight_plan.hosts | difference(ansible_play_hosts_all + preflight_plan.lost | default([])) | sort }}"
# The options that finish a killed run. The steps add the name of the backup.
services_hold_arguments:
  backup_name: ""
  restore_until: "{{ restore_until | default('') }}"
  repository_as_of: "{{ repository_as_of | default('') | string }}"
  restore_again: "{{ restore_again | default('') }}"
  restore_discard: "{{ restore_discard | default('') }}"
  stop_cluster: "{{ stop_cluster | default('') }}"
  eventstore_version: "{{ preflight_plan.version if preflight_last_version | default('') else '' }}"
  preflight_last_version: "{{ preflight_last_version | default('') }}"
  lost: "{{ preflight_plan.lost | default([]) | join(',') }}"
