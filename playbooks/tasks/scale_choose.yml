# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scale. The inspection is included, because a skipped task would replace what its host has registered.
- name: Find the hosts whose state is not known
  eventstore.cluster.es_step: {run: scale.list_stale}
  register: scale_stale
  run_once: true

- name: Inspect these hosts
  ansible.builtin.include_tasks: scale_inspect.yml
  vars:
    preflight_sets_up: "{{ scale_stale.sets_up }}"
  when: inventory_hostname in scale_stale.hosts

- name: Choose the next step
  eventstore.cluster.es_step: {run: scale.choose}
  register: scale_step
  run_once: true
