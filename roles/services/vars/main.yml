# SPDX-License-Identifier: GPL-3.0-or-later
---
__services_host: "{{ preflight_plan.hosts[inventory_hostname] }}"
__services_managers: "{{ [__services_host.manager] | select | list }}"
__services_names: "{{ (__services_managers or __services_host.nodes) | map(attribute='service') }}"
