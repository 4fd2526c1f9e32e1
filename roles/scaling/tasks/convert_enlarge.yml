# SPDX-License-Identifier: GPL-3.0-or-later
---
# A boot between these tasks has the same effect as the restart.
- name: Restart the single node as a member of the cluster
  when: inventory_hostname == scaling_step.host
  block:
    - name: Write its certificates, and its configuration with the new ClusterSize
      eventstore.cluster.es_machine:
        parts: [certificates, files]

    - name: Restart it
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: service.yml
      vars:
        services_state: restarted
        services_redefine: [all]
        services_override: "{{ preflight_plan.cluster_name }}"
