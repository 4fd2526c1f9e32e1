# SPDX-License-Identifier: GPL-3.0-or-later
---
# After the machines were checked, in a play with the variable preflight_playbook that writes no configuration from here on.
- name: Use the deployed directories, addresses and roles
  ansible.builtin.set_fact:
    preflight_plan: "{{ preflight_plan | eventstore.cluster.es_deployed_plan(preflight_playbook, ansible_play_hosts_all, hostvars) }}"
  run_once: true
  no_log: true # the plan holds every option, secret ones too
