# SPDX-License-Identifier: GPL-3.0-or-later
---
# The machines that a restore with --limit leaves as they are. Lost ones have no data any more.
restore_others: "{{ preflight_plan.hosts | difference(ansible_play_hosts_all + preflight_plan.lost | default([])) | sort }}"
restore_stores: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'restore_own')))
  | combine(dict(restore_others | zip(restore_files.results | default([])))) }}"
# What tasks/find_backup.yml has found, and tasks/get_backup.yml has brought: the name, and the machines that have it.
restore_backup: "{{ restore_found.name }}"
restore_having: "{{ [ansible_play_hosts_all | first] if restore_found.is_away and not ansible_check_mode else restore_found.machines }}"
restore_from: "{{ restore_having | first | default(inventory_hostname) }}"
# The variables with which a killed run is finished. restore_source is backup_name, with a name in place of "latest".
services_hold_arguments:
  backup_name: "{{ restore_source | default('') }}"
  restore_until: "{{ restore_until | default('') }}"
  restore_again: "{{ restore_again | default('') }}"
  stop_cluster: "{{ stop_cluster | default('') }}"
  lost: "{{ preflight_plan.lost | default([]) | join(',') }}"
