# SPDX-License-Identifier: GPL-3.0-or-later
---
# The holds keep the nodes down until their services are gone.
- name: Make sure that the leaving nodes never start again
  when: inventory_hostname in scaling_step.others
  block:
    - name: Set their data aside
      eventstore.cluster.es_promotion:
        state: aside

    - name: Remove their services
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service.yml
      vars:
        services_state: absent

    - name: Remove their configuration
      eventstore.cluster.es_config:
        path: "{{ __scaling_node.config }}{{ item }}"
        state: absent
      loop: [.history, ""]

- name: Run the last node alone
  when: inventory_hostname == scaling_step.host
  block:
    - name: Write its configuration with ClusterSize 1
      eventstore.cluster.es_machine:
        parts: [files]

    - name: Start it
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service.yml
      vars:
        services_state: started
        services_redefine: [all]
        services_override: ""
