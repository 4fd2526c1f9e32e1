# SPDX-License-Identifier: GPL-3.0-or-later
# For the entry points of the roles manager and database: they concern the machines of one eventstore_cluster_mode only.
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml

- name: Manage this host's services of the requested kind
  when: (__services_host.manager is mapping) == ('eventstore.cluster.manager' in ansible_parent_role_names)
  block:
    - name: Apply the requested state
      ansible.builtin.include_tasks: "{{ services_entry | default('service') }}.yml"

    - name: Return the results
      ansible.builtin.import_tasks: former_names.yml
