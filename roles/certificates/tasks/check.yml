# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the certificates of all hosts
  eventstore.cluster.es_certificates:
    state: checked
  when: preflight_plan.hosts.values() | selectattr('certificates') | length > 0
  run_once: true
  register: certificates_checked

- name: Check that the private key exists on this host
  eventstore.cluster.es_certificates:
    part: authorities # the present certificate stays
  check_mode: true
  changed_when: false
  any_errors_fatal: true # no machine is changed if one has a problem
  when: inventory_hostname in certificates_checked.keyless | default([])
