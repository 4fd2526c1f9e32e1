# SPDX-License-Identifier: GPL-3.0-or-later
---
__scaling_node: "{{ preflight_plan.hosts[inventory_hostname].nodes | first }}"
# Where a backup waits on the controller on its way to the second host.
__scaling_relay: "{{ eventstore_backup_fetch | default('backups', true) | expanduser | realpath }}/.scale-{{ preflight_plan.cluster_name }}"
__scaling_sizes: "{{ ansible_play_hosts | map('extract', hostvars, 'preflight_look') | map(attribute='nodes', default=[])
  | flatten | map(attribute='cluster_size') }}"
