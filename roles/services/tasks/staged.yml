# SPDX-License-Identifier: GPL-3.0-or-later
---
# After the checks of the hosts. Either all nodes start with the staged changes, or none does.
- name: Compare the staged files with the inventory
  eventstore.cluster.es_step: {run: deploy.compare_staged}
  check_mode: true

- name: Decide whether the staged changes are deployed
  eventstore.cluster.es_step: {run: deploy.decide_staged}
  register: services_staged
  run_once: true

- name: Deploy the staged changes
  ansible.builtin.include_tasks: staged_deploy.yml
  when: services_staged.is_deployed
