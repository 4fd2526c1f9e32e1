# SPDX-License-Identifier: GPL-3.0-or-later
---
__rolling_plan: "{{ preflight_plan | eventstore.cluster.es_roll(ansible_play_hosts_all, hostvars, all=rolling_all) }}"
__rolling_wanted: "{{ __rolling_plan.wanted[inventory_hostname] }}"
__rolling_turn: "{{ __rolling_wanted | length > 0 and (rolling_last_turn | bool or __rolling_plan.master != inventory_hostname) }}"
# services_patched is the result of a machine's turn. It has the key postponed while the machine is left until last.
__rolling_patched: "{{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('services_patched', 'defined')
  | rejectattr('services_patched.postponed', 'defined') | map(attribute='inventory_hostname') }}"
