# SPDX-License-Identifier: GPL-3.0-or-later
---
# __preflight_like: the playbook whose work the calling role does, if it deploys no settings.
- name: Check the plan of the cluster
  eventstore.cluster.es_refuse:
    problems: "{{ preflight_problems }}"
  vars:
    preflight_problems: "{{ groups | eventstore.cluster.es_group_problems(__preflight_group, ansible_play_hosts_all, only=true)
      or (groups[__preflight_group] | eventstore.cluster.es_plan(hostvars)
        | eventstore.cluster.es_plan_for(__preflight_like | default(''), [])).problems }}"
  when:
    - preflight_plan is undefined or __preflight_is_others | bool
    - preflight_problems | length > 0
  run_once: true

- name: Store the plan
  ansible.builtin.import_tasks: known.yml
