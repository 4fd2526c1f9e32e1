# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Wait for the cluster
  block:
    - name: Wait until all nodes are in sync
      ansible.builtin.import_role:
        name: eventstore.cluster.quorum
        tasks_from: end
      vars:
        quorum_until: ready # with quorum alone, the last node can still copy data
        quorum_done: "{{ 'restored' if __restore_plan.replaces else 'restored by the interrupted run, and started with all events written since,' }}"
        quorum_outcome: "{{ services_results.outcome.to_do }}"
        __report_outcome: "{{ services_results.outcome }}"
  rescue:
    - name: Report the unfinished restore
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_result.msg | default('') }} {{ '' if __restore_others else 'The nodes were started with the backup, and may still be opening it.
          To finish, run this playbook again with the same arguments: it keeps the events that were written since. '
          ~ services_results.outcome.to_do | last }}
      run_once: true
