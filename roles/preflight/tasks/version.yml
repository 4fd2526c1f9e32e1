# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml

- name: Ask every node which version it runs
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
  run_once: true

- name: Check that no node runs another version
  eventstore.cluster.es_refuse:
    problems: "{{ preflight_problems }}"
  vars:
    preflight_problems: "{{ ansible_facts.es_gossip | eventstore.cluster.es_machine_problems(preflight_plan, [], hostvars) }}"
  when: preflight_problems | length > 0
  run_once: true
