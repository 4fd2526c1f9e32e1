# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote, after the decision.
- name: Stop the nodes that cannot change one at a time, and prepare them
  ansible.builtin.include_tasks: promote_prepare.yml
  when: (promotion.stops + promotion.new) | length > 0

- name: Leave out the lost machines
  ansible.builtin.set_fact:
    promotion_plan: "{{ preflight_plan | combine({'lost': [], 'hosts': promotion_hosts, 'cluster': promotion.cluster,
      'endpoints': promotion.cluster.endpoints}) }}"
  vars:
    promotion_hosts: "{{ preflight_plan.hosts | dict2items | selectattr('key', 'in', ansible_play_hosts) | items2dict }}"
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Take one step after the other
  ansible.builtin.include_tasks: promote_step.yml
  loop: "{{ promotion.steps }}"
  loop_control:
    loop_var: promotion_step
    label: "{{ promotion_step.line }}"

# Also of the nodes that keep their role: their seeds are the voters.
- name: Write the files for the new roles, and set up the exporter and the timers
  eventstore.cluster.es_machine:
    parts: [files, services]
    cluster: "{{ promotion.cluster | combine({'hold': services_hold}) }}"
  register: services_results

- name: Find the names that still lead to the old site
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

- name: Say what only the old site has
  ansible.builtin.include_tasks: promote_count.yml
  vars:
    promotion_aside: "{{ promotion.returning + promotion.returned }}"
  when: (promotion.returning + promotion.returned) | length > 0
