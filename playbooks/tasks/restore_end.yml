# SPDX-License-Identifier: GPL-3.0-or-later
---
# The last tasks of a restore or a clone. Until its end is recorded, the same command finishes it, and afterwards that command is refused.
- name: Record the end of the restore
  eventstore.cluster.es_step: {run: restore.finish}

- name: Show the cluster, and say what was restored
  eventstore.cluster.es_step: {run: restore.summarize}
  run_once: true
