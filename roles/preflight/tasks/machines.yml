# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of each host
  ansible.builtin.import_tasks: look.yml

# All machines are checked before any is changed.
- name: Check the requirements on every host
  eventstore.cluster.es_preflight:
    together:
      certificates: "{{ preflight_certificates | default(false) }}"
      last_version: "{{ preflight_last_version }}"
      other_version: "{{ preflight_other_version }}"
      only_version: "{{ preflight_only_version | default(false) }}"
      may_stage: "{{ preflight_may_stage | default(false) }}"
      accepted: "{{ upgrade_accept | default('') }}"
      new_cluster: "{{ new_cluster | default('') }}"
      playbook: "{{ __preflight_playbook }}"
      hold: "{{ services_hold | default('') }}"
      release_hold: "{{ lookup('eventstore.cluster.es_option', 'release_hold') | join(',') }}"
  register: preflight_together
  run_once: true
