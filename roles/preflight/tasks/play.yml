# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Note which hosts run the role
  eventstore.cluster.es_step: {run: role_planning.note_host}

- name: Check the keywords of the play
  eventstore.cluster.es_step: {run: role_planning.check_play}
  ignore_errors: false
  run_once: true
