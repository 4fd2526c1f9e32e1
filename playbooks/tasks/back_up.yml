# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbooks backup and scavenge, after they have read the state of the cluster.
- name: Choose the node
  eventstore.cluster.es_step: {run: backup.choose}
  register: __backup_choice
  run_once: true

# For backup_verify. Nodes from 20.6 on take it with EnableAtomPubOverHttp.
- name: Write an event that will be in the backup
  eventstore.cluster.es_canary:
    cluster: "{{ preflight_plan.cluster }}"
    required: false
  register: backup_event
  run_once: true

- name: Back up the chosen node
  ansible.builtin.import_tasks: back_up_node.yml

- name: Try the other nodes, if that one has given no backup
  ansible.builtin.include_tasks: back_up_node.yml
  loop: "{{ __backup_choice.attempts }}"
  loop_control: {loop_var: __backup_attempt}
