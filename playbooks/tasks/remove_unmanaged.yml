# SPDX-License-Identifier: GPL-3.0-or-later
---
# Removes what playbook site has installed beside a node that somebody else runs.
- name: Check that the data are to stay
  eventstore.cluster.es_step: {run: remove.check_unmanaged}

- name: Check that the jobs are those of this node
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml

- name: Remove the jobs and the exporter
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: remove_jobs.yml
  vars:
    __services_names: []

- name: Remove the description of the node
  eventstore.cluster.es_config:
    path: "{{ item }}"
    state: absent
    backup: false
  loop: ["{{ __remove_node.config }}", "{{ __remove_node.options.TrustedRootCertificatesPath }}"]
  vars:
    __remove_node: "{{ preflight_plan.hosts[inventory_hostname].nodes[0] }}"

- name: Remove the software of the restore drill
  ansible.builtin.include_role:
    name: eventstore.cluster.distribution
    tasks_from: remove.yml
  when: preflight_plan.hosts[inventory_hostname].software.archive is string
