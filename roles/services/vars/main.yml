# SPDX-License-Identifier: GPL-3.0-or-later
---
__services_host: "{{ preflight_plan.hosts[inventory_hostname] }}"
__services_managers: "{{ [__services_host.manager] | select | list }}"
__services_names: "{{ (__services_managers or __services_host.nodes) | map(attribute='service') }}"
# The exporter is a built-in manager, whose options are those of 5.x with any version of the nodes.
__services_exporter_version: 5.0.11
# Also without a time, which removes the timers.
__services_has_timers: "{{ (eventstore_backup_schedule is defined or eventstore_scavenge_schedule is defined or eventstore_certificates_schedule is defined
  or eventstore_verify_schedule is defined or eventstore_backup_verify_schedule is defined or preflight_look.deployed.timers | default([]) | length > 0)
  and __services_names | length > 0 }}"
# A schedule that was deleted from the inventory has left its timer.
__services_may_have_timers: "{{ __services_host.platform == 'linux' and preflight_plan.provider != 'process' and __services_names | length > 0 }}"
