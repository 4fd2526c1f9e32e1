#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_jobs, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_jobs
short_description: Internal - Report which scheduled jobs have failed
version_added: 2.1.0
description:
  - Asks the manager or the exporter of each host, over HTTP, for the result of the last run of each job of
    M(eventstore.cluster.es_timers). Skips hosts that have neither, unless O(registered) has their results.
  - Reads the plan from the variable C(preflight_plan).
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: all}
options:
  registered:
    description: The name of the variable in which the hosts have registered M(eventstore.cluster.es_backup_info).
      Hosts that have it are not asked over HTTP.
    type: str
  away:
    description: The names of the backups in other storage, for O(table).
    type: list
    elements: str
    version_added: 2.3.0
  stored:
    description: Private to the playbooks. What M(eventstore.cluster.es_cut) has found in the backup repository.
    type: dict
    version_added: 2.5.0
  protection:
    description: Private to the playbooks. The variable that has the comparison of the repository with a log.
    type: str
    version_added: 2.6.0
  ends:
    description: Private to the playbooks. The variable that has the last events of each host's logs.
    type: str
    version_added: 2.8.0
  table:
    description: Shows the backups in O(registered) as a table, and the problems.
    type: bool
    default: false
  report:
    description: A file on the controller for an HTML report of the backups. It is also written in check mode.
    type: str
    version_added: 2.5.0
  spans:
    description: The time ranges that can be restored, from M(eventstore.cluster.es_cut), for O(report).
    type: list
    elements: dict
    version_added: 2.5.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backup_faults:
  description: The reasons why backups do not work; empty if they do.
  returned: success
  type: list
  elements: str
  version_added: 2.6.0
backups:
  description: How long ago the last backup, copy and verification were, by the results in O(registered). One entry says
    so if the cluster has neither backups nor a schedule for them.
  returned: success
  type: list
  elements: dict
  sample: [{name: Last backup, value: 5 h ago on es2, tone: good}]
problems:
  description: A problem for each job whose last run was refused or failed, as in the fact C(es_gossip).
  returned: success
  type: list
  elements: dict
  sample:
    - code: job-failed
      text: "the last run of the job send has failed: lease-held"
      hint: "Read its log on this host: journalctl -u es-orders-job-send"
      where: es2
"""
