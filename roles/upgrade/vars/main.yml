# SPDX-License-Identifier: GPL-3.0-or-later
---
__upgrade_version: "{{ preflight_plan.version }}"
__upgrade_status: "{{ ansible_facts.es_gossip | eventstore.cluster.es_upgrade_status(preflight_plan, upgrade_hop, ansible_play_hosts, hostvars) }}"
__upgrade_waits: "{{ inventory_hostname in __upgrade_status.upgrading and upgrade_done is undefined }}"
__upgrade_is_master: "{{ (ansible_facts.es_gossip.master or {}).host | default('') == inventory_hostname }}"
__upgrade_on_windows: "{{ preflight_plan.hosts[inventory_hostname].platform == 'windows' }}"
