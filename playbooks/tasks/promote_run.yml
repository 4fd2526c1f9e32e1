# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote, after the decision.
- name: Finish the hooks of an earlier run
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  when:
    - services_hooks.is_unfinished | default(false)
    - preflight_look.running | length > 0 and inventory_hostname not in promotion.stops

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: confirm_hooks.yml

- name: Stop the nodes that cannot change one at a time, and prepare them
  ansible.builtin.include_tasks: promote_prepare.yml
  when: promotion.prepares

- name: Check that an empty node has room for the log
  eventstore.cluster.es_step: {run: promote.require_space}

- name: Run each step
  ansible.builtin.include_tasks: promote_step.yml
  loop: "{{ promotion.steps }}"
  loop_control:
    loop_var: promotion_step
    label: "{{ promotion_step.line }}"

# Only now that there is a leader. The hold would keep repair out.
- name: Release the corrupt nodes for their repair
  eventstore.cluster.es_step: {run: promote.release}
  when: inventory_hostname in promotion.left_stopped

# Also of the nodes that keep their role: their seeds are the voters.
- name: Write the files for the new roles, and set up the exporter and the timers
  eventstore.cluster.es_step: {run: promote.redeploy}
  when: inventory_hostname not in promotion.left_stopped
  register: services_results

- name: Finish the hooks of a host that was stopped when this run began
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: finish_hooks.yml
  vars:
    services_turns_are_over: true
  when:
    - services_hooks.is_unfinished | default(false)
    - inventory_hostname not in promotion.left_stopped

- name: Wait for the cluster, and find the DNS names that still point to the old site
  eventstore.cluster.es_step: {run: promote.finish}
  run_once: true

- name: Count the events that only this host has
  eventstore.cluster.es_step: {run: promote.count_own_events}
  when: promotion.has_old_data
