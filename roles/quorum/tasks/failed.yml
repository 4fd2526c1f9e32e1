# SPDX-License-Identifier: GPL-3.0-or-later
---
# A rescue section includes this file when the work on one host has failed. It shows the state of the cluster and the
# hosts that have finished (quorum_reached), and then fails with the original error.
#
# It cannot use end.yml, whose task has run_once: that failure would be charged to the other hosts, and this host would
# count as rescued.

# With any_errors_fatal, Ansible also sends the other hosts of the batch into the rescue. They have no
# ansible_failed_task, and leave the play here. But end_host erases a failure, and a failed include sets no
# ansible_failed_task either. Hooks therefore run in a block whose rescue, pass_failure_on.yml, fails with a real task.
- name: End the play for a host that has not failed itself
  ansible.builtin.meta: end_host
  when:
    - ansible_failed_task | default({}) | length == 0
    - ansible_play_hosts_all | difference(ansible_play_hosts + [inventory_hostname]) | length > 0 # another host has dropped out

- name: Show the cluster after a failure
  eventstore.cluster.es_report:
    wait:
      until: none
      user: "{{ eventstore_admin_user | default(omit) }}"
      password: "{{ eventstore_admin_password | default(omit, true) }}"
      enable: "{{ quorum_health.running | default([]) }}"
      done: "{{ quorum_done }}"
      finished: "{{ quorum_reached | difference([] if services_hooks.is_restarted | default(false) else [inventory_hostname]) }}"
    outcome: "{{ [quorum_hooks_left] if services_hooks.is_unfinished | default(false) else [] }}"
    failure: "{{ inventory_hostname }} has failed{{ \" at the task '\" ~ quorum_task ~ \"'\" if quorum_task else '' }}"
    cause: "{{ services_failure.error if quorum_was_passed_on else ansible_failed_result | default({}) | eventstore.cluster.es_problems }}"
    path: "{{ eventstore_report | default(omit) }}"
  vars:
    quorum_hooks_left: The 'after' hooks have NOT finished on {{ inventory_hostname }}. The next run of this playbook begins with them.
    quorum_task: "{{ services_failure.task if quorum_was_passed_on else ansible_failed_task.name | default('') }}"
    quorum_was_passed_on: "{{ ansible_failed_task.name | default('') == 'Pass the failure on' }}" # by services/tasks/pass_failure_on.yml
  any_errors_fatal: true
