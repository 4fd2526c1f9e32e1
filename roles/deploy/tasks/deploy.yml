# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: machines
  vars:
    preflight_certificates: true
    preflight_may_stage: true
    preflight_sets_up: [repository, timers, passwords]
  ignore_errors: false # the play may have it, and the next task would then deploy what was refused

# es_distribution
- name: Install the software
  ansible.builtin.import_role:
    name: eventstore.cluster.distribution
    tasks_from: install
  ignore_errors: false

- name: Install the certificates
  eventstore.cluster.es_step: {run: deploy.install_certificates}
  when: preflight_plan.hosts[inventory_hostname].certificates is mapping
  ignore_errors: false

# es_config, es_urlacl, es_watchdog and es_service
- name: Write the configuration and start the services
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: deploy
  ignore_errors: false

- name: Choose how long to wait for the cluster
  eventstore.cluster.es_step: {run: deploy_services.prepare_wait}
  register: __deploy_wait
  run_once: true

- name: Wait until the cluster is healthy
  eventstore.cluster.es_gossip_facts:
    cluster: "{{ preflight_plan.cluster }}"
    until: "{{ __deploy_wait.until }}" # healthy, but none in a dry run
    wait_timeout: "{{ __deploy_wait.wait_timeout }}"
    settle: "{{ __deploy_wait.settle }}"
    copying: true # a new or emptied node can take hours
    try_default_password: true
    fail: false # the next task prints the table first
  register: __deploy_waited
  run_once: true

- name: Set the users of the database, and show the cluster
  eventstore.cluster.es_step: {run: deploy_services.conclude}
  run_once: true
