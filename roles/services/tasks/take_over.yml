# SPDX-License-Identifier: GPL-3.0-or-later
---
# The turn of one host in playbook take_over. Unlike take_turn.yml, it has no hooks, and its order is fixed, so it is a single task.
- name: Take the turn of this host
  vars:
    __services_is_turn: true
  block:
    - name: Switch the nodes of this host to the other service
      eventstore.cluster.es_step: {run: take_over.switch}
      register: services_results
  rescue:
    - name: Show the cluster, and stop the playbook
      eventstore.cluster.es_step: {run: turn.fail}
      any_errors_fatal: true
