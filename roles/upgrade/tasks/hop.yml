# SPDX-License-Identifier: GPL-3.0-or-later
---
# The name services_results is that of role services: the results of an earlier play must not count as machines that are done.
- name: Plan the upgrade path to the inventory's version # noqa: var-naming[no-role-prefix]
  ansible.builtin.set_fact:
    upgrade_checked: "{{ __upgrade_check }}"
    upgrade_hop: "{{ __upgrade_check.hop }}"
    upgrade_previous: "{{ preflight_plan.hosts | list | eventstore.cluster.es_plan(hostvars, __upgrade_check.hop.from, __upgrade_check.hop.tls | default(''))
      | combine({'lost': preflight_plan.lost | default([])}) if __upgrade_check.hop and not __upgrade_check.refusal else {} }}"
    services_results: {}
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Show the upgrade path and check its prerequisites
  eventstore.cluster.es_report:
    outcome: "{{ upgrade_checked.lines }}"
    failure: "{{ upgrade_checked.refusal }}"
  run_once: true
