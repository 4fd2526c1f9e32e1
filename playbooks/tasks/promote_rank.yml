# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook promote, after the stop of all nodes. It is a file of its own, as a skipped task would replace what is registered.
- name: Read the log of each node again
  eventstore.cluster.es_step: {run: promote.read_log}

- name: Choose the best log
  eventstore.cluster.es_step: {run: promote.decide, is_stopped: true}
  register: promotion
  run_once: true
