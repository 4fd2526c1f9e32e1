# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the passwords and users, if the cluster has quorum
  eventstore.cluster.es_step: {run: access.finish_deployment}
  run_once: true
