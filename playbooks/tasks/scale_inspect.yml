# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scale.
- name: Collect the state of this host
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: look.yml

- name: Read the log of the node, on the way between a single node and a cluster
  eventstore.cluster.es_step: {run: scale.read_log}
