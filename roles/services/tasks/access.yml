# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the passwords and users, if the cluster has quorum
  eventstore.cluster.es_step:
    run: access.finish_deployment
    only_first: "{{ __services_only_first | default(false) }}"
  run_once: true
