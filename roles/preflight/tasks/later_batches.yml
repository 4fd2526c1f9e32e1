# SPDX-License-Identifier: GPL-3.0-or-later
---
# With serial, a new node may start only if no planned node has data. Each machine gets its full check in its own batch.
- name: Inspect the hosts of later batches
  eventstore.cluster.es_step: {run: preflight.find_data}
  loop: "{{ ansible_play_hosts | difference(ansible_play_batch) | intersect(preflight_plan.hosts | list) }}"
  when: hostvars[item].preflight_look is undefined
  delegate_to: "{{ item }}"
  register: preflight_later
  run_once: true

- name: Record which of their nodes have data
  ansible.builtin.set_fact:
    preflight_look:
      nodes: "{{ item.nodes }}"
  loop: "{{ preflight_later.results | selectattr('nodes', 'defined') }}"
  loop_control:
    label: "{{ item.item }}"
  delegate_to: "{{ item.item }}"
  delegate_facts: true
  run_once: true
