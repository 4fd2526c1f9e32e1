# SPDX-License-Identifier: GPL-3.0-or-later
---
# The end of both upgrades. If the check fails, the note stays, so that the next run checks again.
- name: Check the result of the upgrade
  eventstore.cluster.es_step: {run: upgrade.finish}
  run_once: true

- name: Remove the note of the upgrade, unless it is paused
  eventstore.cluster.es_step: {run: upgrade.forget}

- name: Show the cluster
  eventstore.cluster.es_step: {run: summary.show}
  run_once: true
