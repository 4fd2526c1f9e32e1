# SPDX-License-Identifier: GPL-3.0-or-later
---
# Takes the step, and then includes itself for the next one.
# Included, not imported: only the variables of an include win over the fact preflight_plan.
- name: Wait until the leadership is stable
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    preflight_plan: "{{ scaling_step.plan }}"
    quorum_until: ready
    quorum_settle: "{{ scaling_step.calm }}"
    quorum_timeout: 300
    quorum_show: false
  when: scaling_step.calm > 0
  run_once: true

- name: Start, restart or remove a node, or make another one the leader
  ansible.builtin.include_tasks:
    file: "{{ 'hand_over.yml' if scaling_step.action == 'hand-over' else 'node.yml' }}"
  when: inventory_hostname == scaling_step.host and not scaling_step.converts

- name: Take a step between a single node and a cluster
  ansible.builtin.include_tasks: "convert_{{ scaling_step.action }}.yml"
  vars:
    preflight_plan: "{{ scaling_step.plan }}"
    services_hold: scale
    services_hold_arguments:
      stop_cluster: "{{ preflight_plan.cluster_name }}"
      lost: "{{ scaling_lost }}"
  when: scaling_step.converts

- name: Wait until all running nodes follow one leader
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    preflight_plan: "{{ scaling_step.after }}"
    quorum_until: ready
    quorum_settle: 5
    quorum_timeout: 300 # and as long as a new node copies data
    quorum_show: false
  when: scaling_step.awaits_leader
  run_once: true

- name: Choose the next step
  ansible.builtin.import_tasks: choose.yml

- name: Continue with the next step
  ansible.builtin.include_tasks: step.yml
  when: scaling_step.action != ''
