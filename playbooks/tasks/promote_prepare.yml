# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote.
- name: Install the software on new and returning hosts
  eventstore.cluster.es_step: {run: deploy.install_software}
  when: inventory_hostname in promotion.installs

- name: Run the hooks before the old site stops
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: before_hooks.yml
  when: inventory_hostname in promotion.stops and promotion.runs_hooks

- name: Stop and hold the nodes
  eventstore.cluster.es_step: {run: promote.hold}
  when: inventory_hostname in promotion.stops
  register: services_results

# A replica may have found the leader again before its stop.
- name: Plan again now that the nodes are stopped
  ansible.builtin.include_tasks: promote_rank.yml
  when: promotion.is_full_stop

- name: Prepare the data, the fence and the files of the stopped nodes
  ansible.builtin.import_tasks: job.yml
  vars:
    job_decides: promote.list_preparations

# A start compares the data of all nodes, as they were seen last.
- name: Collect the state of each host again
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml
