# SPDX-License-Identifier: GPL-3.0-or-later
---
# Plans a restore or a clone, and stages its files while the nodes run. The steps of the job are in plugins/module_utils/recovery/restore/steps/schedule.py.
- name: Collect the state of each host
  eventstore.cluster.es_step: {run: restore.inspect}
  register: preflight_look

- name: Check that all hosts answer
  eventstore.cluster.es_step: {run: restore.require_hosts}
  run_once: true

- name: Check the nodes and list the backups
  eventstore.cluster.es_step: {run: restore.look}

- name: Check the requirements on every host
  eventstore.cluster.es_step: {run: requirements.check, only_version: true} # a start must not change the version of a node
  run_once: true

- name: Find the backup and any interrupted restore
  eventstore.cluster.es_step: {run: restore.find}
  run_once: true

- name: Choose the files, and stage them
  ansible.builtin.import_tasks: job.yml
  vars:
    job_decides: restore.prepare
