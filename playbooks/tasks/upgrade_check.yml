# SPDX-License-Identifier: GPL-3.0-or-later
---
# The beginning of both upgrades, after the checks of the hosts. It changes nothing.
- name: Show the upgrade path and check its prerequisites
  eventstore.cluster.es_step:
    run: upgrade.decide
    stops_all: "{{ upgrade_stops_all }}"
  register: upgrade_decision
  run_once: true

- name: Plan the cluster in its present version
  eventstore.cluster.es_step: {run: upgrade.plan_previous}
  register: upgrade_previous
  run_once: true
  no_log: true # the plan holds every option, secret ones too

- name: Read the note of an unfinished upgrade
  eventstore.cluster.es_step: {run: upgrade.inspect}
  register: services_results # so that the summary does not count the restarts of an earlier playbook

- name: Check the way back
  eventstore.cluster.es_step: {run: upgrade.review}
  run_once: true
