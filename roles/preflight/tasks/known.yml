# SPDX-License-Identifier: GPL-3.0-or-later
---
# For plays that have already checked the problems of the plan.
- name: Plan the cluster
  ansible.builtin.set_fact:
    preflight_plan: "{{ groups[__preflight_group] | eventstore.cluster.es_plan(hostvars, with_leaving=preflight_with_leaving | default(false))
      | eventstore.cluster.es_plan_for(__preflight_like | default(''), []) }}"
  when: preflight_plan is undefined or __preflight_is_others | bool or __preflight_is_partial | bool
    or preflight_with_leaving | default(false) # another play may have set it without them
  run_once: true
  no_log: true # the plan holds every option, secret ones too
