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
  when: (promotion.stops + promotion.new) | length > 0

- name: Check that an empty node has room for the log
  eventstore.cluster.es_promotion:
    state: measured
    size: "{{ hostvars[promotion.current[0]].promotion_seen.log.size }}"
  when:
    - not promotion.is_full_stop # a refusal would prolong the outage
    - inventory_hostname in promotion.returning or (inventory_hostname in promotion.current and not promotion_seen.log.end)

- name: Leave out the lost hosts
  ansible.builtin.set_fact:
    promotion_plan: "{{ preflight_plan | combine({'lost': [], 'hosts': promotion_hosts, 'cluster': promotion.cluster,
      'endpoints': promotion.cluster.endpoints}) }}"
  vars:
    promotion_hosts: "{{ preflight_plan.hosts | dict2items | selectattr('key', 'in', ansible_play_hosts) | items2dict }}"
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Run each step
  ansible.builtin.include_tasks: promote_step.yml
  loop: "{{ promotion.steps }}"
  loop_control:
    loop_var: promotion_step
    label: "{{ promotion_step.line }}"

# Only now that there is a leader. The hold would keep repair out.
- name: Release the corrupt nodes for their repair
  eventstore.cluster.es_promotion:
    state: released
  when: inventory_hostname in promotion.left_stopped

# Also of the nodes that keep their role: their seeds are the voters.
- name: Write the files for the new roles, and set up the exporter and the timers
  eventstore.cluster.es_machine:
    parts: [files, services]
    cluster: "{{ promotion.cluster | combine({'hold': services_hold}) }}"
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

- name: Find DNS names that still point to the old site
  eventstore.cluster.es_fence:
    state: reported
  register: promotion_fenced
  run_once: true

- name: Show the cluster
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end.yml
  vars:
    preflight_plan: "{{ promotion_plan }}"
    quorum_done: in its planned roles
    quorum_outcome: "{{ promotion_fenced.lines + promotion.outcome }}"

- name: Report the events that were not replicated
  ansible.builtin.include_tasks: promote_count.yml
  vars:
    promotion_aside: "{{ promotion.returning + promotion.returned }}"
  when: (promotion.returning + promotion.returned) | length > 0
