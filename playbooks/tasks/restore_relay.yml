# SPDX-License-Identifier: GPL-3.0-or-later
---
# Without OpenSSH, missing files go from host to host by way of the controller's disk. A host that refuses to stage its files also leads here.
- name: Copy the missing files to the controller
  eventstore.cluster.es_restore_step: {step: relay, request: "{{ __restore_request }}"}
  throttle: 1 # each host adds what the others did not have

- name: Copy the missing files from the hosts outside of --limit
  eventstore.cluster.es_restore_step: {step: relay, request: "{{ __restore_request }}"}
  loop: "{{ __restore_steps.outside }}"
  delegate_to: "{{ item }}"
  run_once: true

- name: Copy the missing files from the controller
  eventstore.cluster.es_restore_step: {step: receive, request: "{{ __restore_request }}"}
  when: __restore_staged.waits

- name: Check that all hosts have staged their files
  eventstore.cluster.es_restore_step: {step: abandon, request: "{{ __restore_request }}"}
