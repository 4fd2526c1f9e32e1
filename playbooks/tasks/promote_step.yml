# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote: one step. es_service checks the quorum before the stop, and that a voter has a place before the start.
- name: Run the hooks before the role changes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: before_hooks.yml
  when: inventory_hostname in promotion_step.starts and inventory_hostname not in promotion.stops and promotion.runs_hooks

# Included, not imported: only the variables of an include win over the fact preflight_plan.
- name: Stop the node, write its file and start it
  when: inventory_hostname in promotion_step.starts
  block:
    - name: Stop and hold the node
      ansible.builtin.include_role: &service
        name: eventstore.cluster.services
        tasks_from: service.yml
      vars:
        preflight_plan: "{{ promotion_plan }}"
        services_override: ""
        services_state: stopped
      when: inventory_hostname in promotion_step.stops

    - name: Write the file with the new role
      eventstore.cluster.es_machine:
        parts: [files]
      when: inventory_hostname not in promotion.stops

    - name: Start the node
      ansible.builtin.include_role: *service
      vars:
        preflight_plan: "{{ promotion_plan }}"
        services_override: ""
        services_state: started
        services_redefine: [all]
        # An empty voter may be a part of the first majority, as the best log is a part of it too.
        new_cluster: "{{ promotion_plan.cluster_name if promotion.is_full_stop and not preflight_look.nodes[0].has_data else '' }}"

- name: Wait until the nodes have caught up with the leader
  eventstore.cluster.es_promotion:
    state: awaited
    follow: "{{ promotion_step.follow }}"
  when: promotion_step.follow | length > 0
  run_once: true

- name: Run the hooks after the role has changed
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: after_hooks.yml
  when: inventory_hostname in promotion_step.starts and promotion.runs_hooks
