# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the last node can get its configuration
  eventstore.cluster.es_machine:
    parts: [files]
  vars:
    services_hold: scale
  check_mode: true
  changed_when: false
  when: preflight_plan.cluster_size == 1 and not preflight_plan.hosts[inventory_hostname].leaving

- name: Check that the new hosts have space for the log
  eventstore.cluster.es_promotion:
    state: measured
    size: "{{ hostvars[scaling_step.others[0]].scaling_seen.log.size }}"
  when: scaling_step.action == 'seed' and not preflight_plan.hosts[inventory_hostname].leaving

- name: Check that the single node can be backed up
  eventstore.cluster.es_backup:
    name: "{{ inventory_hostname }}/{{ __scaling_node.name }}"
    data: "{{ __scaling_node.options.Db }}"
    index: "{{ __scaling_node.options.Index | default(omit) }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    cluster: "{{ scaling_step.plan.cluster }}"
  when: ansible_check_mode and scaling_step.action == 'seed' and inventory_hostname in scaling_step.others
