# SPDX-License-Identifier: GPL-3.0-or-later
---
# On all hosts, after finish_hooks.yml.
- name: Check that no host has dropped out while hooks were finished
  eventstore.cluster.es_step: {run: hooks.confirm}
  any_errors_fatal: true
