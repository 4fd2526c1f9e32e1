# SPDX-License-Identifier: GPL-3.0-or-later
---
__services_host: "{{ preflight_plan.hosts[inventory_hostname] }}"
__services_all: "{{ __services_host | eventstore.cluster.es_services }}"
__services_names: "{{ __services_all | map(attribute='name') }}"
__services_one: "{{ __services_host | eventstore.cluster.es_services(plan=preflight_plan) | selectattr('name', 'eq', item) | first }}"
__services_configs: "{{ __services_all | map(attribute='files') | flatten }}"
# Until its data have moved, a unit names their old directories: a boot without the new disk must start the node.
__services_new: "{{ services_unmoved | default([]) | map(attribute='to') }}"
__services_old: "{{ services_unmoved | default([]) | selectattr('to', 'in', __services_one.writable) | map(attribute='from') }}"
__services_writable: "{{ __services_old + __services_one.writable | reject('in', __services_new) | list }}"
# With preflight_last_version, the operator has said that the data belong to the planned version.
__services_redefine: "{{ services_redefine | default([]) + (['directories'] if services_writable else [])
  + (['all'] if services_is_written | default(false) else [])
  + (['version'] if preflight_last_version | default('') | string == preflight_plan.version else []) }}"
# The option cluster of es_service; empty values are those that the operator did not give.
__services_cluster: "{{ preflight_plan.cluster | combine(__services_policy) }}"
__services_policy:
  override: "{{ services_override | default(stop_cluster | default('')) }}"
  new: "{{ new_cluster | default('') }}"
  break_lease: "{{ break_lease | default('') }}"
  hold: "{{ services_hold | default('') }}"
  hold_arguments: "{{ services_hold_arguments | default({}) }}"
  release_hold: "{{ release_hold is defined and inventory_hostname in lookup('eventstore.cluster.es_option', 'release_hold') }}"
  wait: "{{ lookup('eventstore.cluster.es_option', 'stop_wait') if stop_wait is defined else 15 }}"
  maintenance: "{{ services_whole | default(false) }}"
  calm: "{{ 2 if rolling_last_turn | default(true) else 1 }}" # the next turn's stop waits for the rest
# In an upgrade: the same service in the plan of the previous version; of a node that a manager ran, its own.
__services_before: "{{ services_previous.hosts[inventory_hostname] | eventstore.cluster.es_services | selectattr('name', 'eq', item)
  | first | default(__services_one) }}"
__services_upgrade:
  from: "{{ services_previous.version }}"
  executable: "{{ __services_before.executable }}"
  arguments: "{{ __services_before.arguments }}"
  files: "{{ (__services_all | selectattr('name', 'eq', item) | first).files }}"
  revive: "{{ services_revive }}"
# The exporter is a built-in manager, whose options are those of 5.x with any version of the nodes.
__services_exporter_version: 5.0.11
# Also without a time, which removes the timers.
__services_has_timers: "{{ (eventstore_backup_schedule is defined or eventstore_scavenge_schedule is defined or eventstore_certificates_schedule is defined
  or eventstore_verify_schedule is defined or eventstore_backup_verify_schedule is defined or preflight_look.deployed.timers | default([]) | length > 0)
  and __services_names | length > 0 }}"
# A schedule that was deleted from the inventory has left its timer.
__services_may_have_timers: "{{ __services_host.platform == 'linux' and preflight_plan.provider != 'process' and __services_names | length > 0 }}"
