#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_report, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_report
short_description: Internal - Show the state of a cluster, and write it as an HTML report
version_added: 2.0.0
description:
  - Shows one line for each database node and the manager of its host, then the problems and what to do, in colour
    where Ansible uses colours.
  - With O(path), writes the same as one HTML file that needs no other file and no script. This HTML report also shows
    which node follows which, how far nodes are behind, and the timeline of the restarts in this play.
  - In the playbook C(site), first gives a cluster that the run has created the users and passwords of the inventory.
  - Reads the plan from the variable C(preflight_plan), and what the roles have registered from the hosts of the play.
options:
  gossip:
    description: The fact C(es_gossip) of M(eventstore.cluster.es_gossip_facts). If unset, only O(outcome) is shown.
    type: dict
  outcome:
    description: Lines that say what the play has done, for example from P(eventstore.cluster.es_outcome#filter).
    type: list
    elements: str
    default: []
  path:
    description: HTML file to write on the controller, also in check mode. Requires O(gossip) or O(wait).
    type: str
  failure:
    description: Why the play fails. The HTML report shows it, and then the task fails with it. If empty, the task
      succeeds.
    type: str
    default: ""
  cause:
    description: The error of an earlier task that has led to O(failure). The HTML report shows it; the terminal has
      shown it already.
    type: str
    default: ""
    version_added: 2.2.0
  wait:
    description: Use this instead of O(gossip) at the end of a play. The task then asks the cluster of the plan, also
      for disks and projections, and returns the fact C(es_gossip) as M(eventstore.cluster.es_health) does. It adds
      advice, pending restarts, the restart of each host, and what the play has done to O(outcome).
    type: dict
    version_added: 2.1.0
    suboptions:
      until:
        description: What to wait for, as for M(eventstore.cluster.es_gossip_facts). If the condition is not met, the
          task fails. V(ready) is internal, and waits for a quorum and the nodes of the play's hosts.
        type: str
        choices: [none, quorum, healthy, steady, ready]
        default: quorum
      stopping:
        description: Internal. With V(ready), the hosts that the play is about to stop.
        type: list
        elements: str
        version_added: 2.12.0
      restarts:
        description: Internal. Whether those hosts start again with their present files. The task then fails if one
          of them could not.
        type: bool
        default: false
        version_added: 2.12.0
      timeout:
        description: Seconds to wait.
        type: float
        default: 60.0
      settle:
        description: Seconds for which the condition must be true without interruption.
          With the default, a C(site) that changed nothing does not wait.
        type: float
        default: 1.0
      user: &health
        description: As for M(eventstore.cluster.es_health).
        type: str
      password: *health
      enable:
        description: As for M(eventstore.cluster.es_health).
        type: list
        elements: str
        default: []
      done:
        description: What the play has done, such as V(deployed).
        type: str
        default: ""
      finished:
        description: The hosts that are done. By default those of the play that have not failed.
        type: list
        elements: str
      version:
        description: Whether the task fails if a node does not run the planned version.
        type: bool
        default: false
      show:
        description: Whether to show the cluster if the task succeeds.
        type: bool
        default: true
      status:
        description: Whether to report unsupported versions, options of the nodes that differ from the plan, and failed
          jobs of the timers too.
        type: bool
        default: false
      problems:
        description: Problems that were found in another way. Shown with O(wait.status).
        type: list
        elements: dict
        default: []
      healthy:
        description: Whether the task fails if the cluster is not healthy.
        type: bool
        default: false
      backups:
        description: With O(wait.status), whether the task fails if backups do not work.
        type: bool
        default: false
        version_added: 2.6.0
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: posix}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
lines:
  description: The lines that were shown.
  returned: success
  type: list
  elements: str
  sample: ["orders has quorum, 3 of 3 nodes in sync, 2 needed, can lose 1"]
"""
