# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Finish the restarts of an earlier run
  hosts: eventstore
  become: true
  gather_facts: false
  tasks:
    - name: Start the node, and look for a pending restart
      eventstore.cluster.es_service: {name: kurrentdb, state: started}
      any_errors_fatal: true # if one node still cannot start, restart no other
      register: node
      changed_when: node.restart_needed | default([]) | length > 0
      notify: Restart KurrentDB
  handlers:
    - name: Restart KurrentDB
      eventstore.cluster.es_service: {name: kurrentdb, state: restarted}
