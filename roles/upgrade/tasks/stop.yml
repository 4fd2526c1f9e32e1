# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that no host is left out
  eventstore.cluster.es_refuse:
    msg: "{{ __upgrade_status.left_out }}"
  when: __upgrade_status.left_out != ''

- name: Wait until the nodes are in sync
  ansible.builtin.include_role:
    name: eventstore.cluster.quorum
    tasks_from: end
  vars:
    quorum_until: ready
    quorum_timeout: 15
    preflight_plan: "{{ upgrade_previous }}"
  when:
    - upgrade_hop | length > 0
    - not __upgrade_status.begun

# One machine that refuses its stop would leave the others down.
- name: Check that the services of all hosts can be stopped, and started again
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: service
    apply:
      check_mode: true
      any_errors_fatal: true
  vars:
    services_trial: true
    <<: &previous
      services_state: stopped
      preflight_plan: "{{ upgrade_previous }}"
  when:
    - upgrade_hop | length > 0 # else there is no previous plan
    - inventory_hostname in __upgrade_status.upgrading

- name: Record that the full stop began from a healthy cluster
  ansible.builtin.copy:
    content: "{{ upgrade_hop.from }} -> {{ upgrade_hop.to }}\n"
    dest: "{{ preflight_look.full_stop_mark }}"
    mode: "0644"
  when: &on_linux
    - upgrade_hop | length > 0
    - not __upgrade_on_windows

- name: Bring that record to the disk before any node stops
  ansible.builtin.command:
    argv: [sync, "{{ preflight_look.full_stop_mark }}", "{{ preflight_look.full_stop_mark | dirname }}"]
  changed_when: false
  when: *on_linux

# There no one reads the content: the command line of the service tells the version.
- name: Record on Windows that the full stop began from a healthy cluster
  eventstore.cluster.es_config:
    path: "{{ preflight_look.full_stop_mark }}"
    kind: database
    version: 3.4.0 # any version that would start with this file
    options: {ClusterSize: 1} # es_config writes no empty file
  when:
    - upgrade_hop | length > 0
    - __upgrade_on_windows

# Uses the plan of the running version, which also finds nodes whose manager has exited.
- name: Stop the services of the previous version on all hosts except the leader's
  ansible.builtin.include_role: &stop
    name: eventstore.cluster.services
    tasks_from: service
  vars: *previous
  when:
    - upgrade_hop | length > 0 # else there is no previous plan
    - inventory_hostname in __upgrade_status.upgrading
    - not __upgrade_is_master

- name: Stop the services of the leader's host
  ansible.builtin.include_role: *stop
  vars: *previous
  when:
    - upgrade_hop | length > 0 # else there is no previous plan
    - inventory_hostname in __upgrade_status.upgrading
    - __upgrade_is_master
