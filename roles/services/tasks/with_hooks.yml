# SPDX-License-Identifier: GPL-3.0-or-later
---
# The work of a turn, with what eventstore_turn asks for. It is a file of its own so that a turn without hooks skips no tasks.
- name: Do the work between the hooks
  block:
    - name: Check that the cluster acknowledges writes, before the stop
      eventstore.cluster.es_step: {run: turn.try_write}

    - name: Run the operator's tasks before the stop
      ansible.builtin.import_tasks: before_hooks.yml

    - name: Record that the hooks before the stop have succeeded
      eventstore.cluster.es_step: {run: hooks.end_before}

    - name: Do the work
      ansible.builtin.include_tasks: "{{ services_work }}"

    - name: Record that the work is done, for the report of a later failure
      eventstore.cluster.es_step: {run: turn.note_work}

    - name: Check that the cluster acknowledges writes, after the restart
      eventstore.cluster.es_step: {run: turn.try_write}

    - name: Run the operator's tasks after the restart
      ansible.builtin.import_tasks: after_hooks.yml
  rescue:
    - name: Record the failure for the next run, and collect a support bundle
      eventstore.cluster.es_step: {run: turn.keep_evidence}
      ignore_unreachable: true # the first error is the one to report

    - name: Pass the failure on
      eventstore.cluster.es_step: {run: turn.pass_on}
