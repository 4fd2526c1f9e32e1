# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of each host
  ansible.builtin.import_tasks: look.yml

# All machines are checked before any is changed.
- name: Check the requirements on every host
  eventstore.cluster.es_step: {run: requirements.check}
  register: __preflight_passed
  run_once: true
