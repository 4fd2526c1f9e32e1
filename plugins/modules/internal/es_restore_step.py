#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_restore_step, which runs other modules."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_restore_step
short_description: Internal - Run steps of a restore
version_added: 2.4.0
description:
  - Private to the playbooks C(eventstore.cluster.restore) and C(clone). It may change in any release.
  - Reads the variables C(preflight_plan), C(preflight_look) and C(eventstore_backup_dir).
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: "linux, windows"}
  check_mode: {details: "A dry run ends after V(approve)."}
  diff_mode: {support: none}
options:
  step:
    description:
      - One step. Each one must have ended on all hosts before the next begins.
      - V(inspect) returns what M(eventstore.cluster.es_preflight) finds on the host, or why it does not answer.
      - V(look) lists the backups of the host, and checks that its nodes would keep restored data.
      - V(decide) finds the backup, and decides whether the restore begins or continues. Runs once.
      - V(survey) finds the point in each log of the host.
      - V(download) gets backups from off-site storage if no local log has the point. Runs once.
      - V(describe) chooses the target state, counts the dropped events, and lists the files of a source.
      - V(measure) works out what each node keeps, reads and transfers.
      - V(approve) shows the plan, and refuses or freezes it. The later steps fail without it. Runs once.
      - V(stage) prepares the new files while the nodes run.
      - V(relay) copies files to the controller for hosts that have no OpenSSH stream.
      - V(receive) stages the relayed files.
      - V(abandon) removes the staged files and fails, if a host has found corruption or too little space.
      - V(discard) deletes the old data of stopped nodes, and then stages the files that did not fit.
      - V(replace) exchanges the files of stopped nodes.
      - V(review) describes the logs that were set aside.
      - V(advise) adds the command that undoes the restore to its outcome. Runs once.
      - V(finish) records the end of the restore.
      - V(tidy) removes a directory of old data that is empty, and copies a backup that only the controller has to one
        host.
      - V(summarize) prints the restored database, its last event, and where later events are. Runs once.
    type: str
    choices: [inspect, look, decide, survey, download, describe, measure, approve, stage, relay, receive, abandon,
      discard, replace, review, advise, finish, tidy, summarize]
  steps:
    description:
      - In place of O(step), a list with the one step of a task. A host that has no part in it does nothing.
    type: list
    elements: str
    version_added: 2.5.0
  phase:
    description: In place of O(step), return in C(tasks) the tasks that the run needs in this phase.
    type: str
    choices: [find, prepare, exchange]
    version_added: 2.6.0
  host:
    description: What the checks and the services of the host need, as in C(playbooks/vars/restore.yml).
    type: dict
    version_added: 2.5.0
  request:
    description: The options of the playbook, as in C(playbooks/vars/restore.yml).
    type: dict
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
lines:
  description: The preview of the restore.
  returned: by the step V(approve)
  type: list
  elements: str
"""
