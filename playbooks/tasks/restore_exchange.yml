# SPDX-License-Identifier: GPL-3.0-or-later
---
# Carries out the plan of restore_plan.yml. A dry run leaves this out.
- name: Stop the nodes, and exchange the files
  ansible.builtin.import_tasks: job.yml
  vars:
    job_decides: restore.exchange

- name: Start the services
  eventstore.cluster.es_step: {run: restore.start}
  register: services_results

- name: Read the end of the old logs
  eventstore.cluster.es_step: {run: restore.review}

- name: Wait until all nodes are in sync
  eventstore.cluster.es_step: {run: restore.wait}
  run_once: true
