# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of a playbook stores its plan for all machines of the inventory, also for those of other clusters.
# A plan that follows the machines holds only in the playbook that has made it.
__preflight_is_others: "{{ inventory_hostname in groups.get(__preflight_group, [])
  and groups[__preflight_group] | intersect(preflight_plan.hosts) | length == 0
  or preflight_plan.deployed_for | default(__preflight_playbook) != __preflight_playbook }}"
# An earlier play has stored the plan for some of these machines only; run_once asks just the first.
__preflight_is_partial: "{{ 0 < ansible_play_batch | map('extract', hostvars) | select('contains', 'preflight_plan') | list | length
  < ansible_play_batch | length }}"
__preflight_playbook: "{{ preflight_playbook | default('') }}"
__preflight_group: "{{ eventstore_inventory_group | default(preflight_group) }}"
