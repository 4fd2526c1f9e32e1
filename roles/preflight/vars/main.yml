# SPDX-License-Identifier: GPL-3.0-or-later
---
# The first play of a playbook stores its plan for all machines of the inventory, also for those of other clusters.
__preflight_is_others: "{{ inventory_hostname in groups.get(__preflight_group, [])
  and groups[__preflight_group] | intersect(preflight_plan.hosts) | length == 0 }}"
__preflight_group: "{{ eventstore_inventory_group | default(preflight_group) }}"
