#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_backup_find, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup_find
short_description: Internal - Decide which backup is meant, and where it is
version_added: 2.3.0
description:
  - Combines the backups of the hosts, of the controller and of other storage. Changes nothing.
  - Reads the plan from the variable C(preflight_plan), and unfinished restores from C(preflight_look).
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: all}
options:
  source:
    description: The name of the cluster of which the backup was made.
    type: str
    required: true
  backup:
    description: The name of the backup, or V(latest) for the newest one that has events and has not failed a check.
    type: str
    default: ""
  until:
    description: The point at which the restored log ends. With it, O(backup) can be empty.
    type: str
    default: ""
  machines:
    description: The result of M(eventstore.cluster.es_backup_info) for each host.
    type: dict
    required: true
  away:
    description: The result of M(eventstore.cluster.es_backup_info) with the command that lists other storage.
    type: dict
    default: {}
  fetch:
    description: The directory for backups on the controller.
    type: str
    default: backups
  stored:
    description: Private to the playbooks. What M(eventstore.cluster.es_cut) has found in the backup repository.
    type: dict
    version_added: 2.5.0
  can_receive:
    description: Whether a command can get a backup from other storage.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
name:
  description: The name of the backup.
  returned: success
  type: str
  sample: 20261218T201501Z-node1-database
machines:
  description: The hosts that have it.
  returned: success
  type: list
  elements: str
is_away:
  description: Whether neither a host nor the controller has it.
  returned: success
  type: bool
problems:
  description: Why it cannot be restored. A restore that has already replaced the data needs no backup to finish.
  returned: success
  type: list
  elements: dict
"""
