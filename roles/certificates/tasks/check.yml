# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the certificates of all hosts
  eventstore.cluster.es_step: {run: certificates.check}
  run_once: true

- name: Check that the private key exists on this host
  eventstore.cluster.es_step: {run: certificates.require_key}
  any_errors_fatal: true # no host is changed if one has a problem
