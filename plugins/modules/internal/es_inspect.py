#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_inspect
short_description: Internal - Show what the log of a node or a backup holds
version_added: 2.3.0
description:
  - Reads the files of a node or a backup. Needs no running server, and changes nothing on the host.
  - Shows what was written in a span by stream, category and type, and which streams were deleted or truncated.
  - The data of events leave the host only with O(export). An encrypted log is refused.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Writes no O(export).}
  diff_mode: {support: none}
options:
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  data:
    description: The C(Db) of each node of the host. The newest log is read.
    type: list
    elements: path
    default: []
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  backup:
    description: The name of a backup that is read in place of a node's log, or V(latest).
    type: str
  aside:
    description: The name of a directory in O(data) with data that were put aside, which are read in place of the log.
    type: str
  fetch:
    description: A directory on the controller with backups, where O(backup) is read if it outranks O(rank).
    type: str
  rank:
    description: RV(rank) of this host.
    type: list
    elements: raw
    default: []
  located:
    description: The results of O(locate) by host. Only the host with the best log reads it.
    type: dict
    default: {}
    version_added: 2.4.0
  leader:
    description: The host of the leader, which is read only if no other host has an equally good log.
    type: str
    default: ""
    version_added: 2.4.0
  locate:
    description: Only says which log the host would read.
    type: bool
    default: false
  since:
    description: A time, a duration such as V(90m), or a position. Only what was written from there on counts.
    type: str
  until:
    description: Like O(since). Only what was written before counts.
    type: str
    aliases: [before]
  stream:
    description: Only the events of this stream count, and its metadata.
    type: str
  show:
    description: What is printed, a little of everything or one part in full.
    type: str
    choices: [all, deletions, sizes, events]
    default: all
  export:
    description: A file on the controller that gets the events with their data, as JSON lines. It needs O(stream) or
      O(since).
    type: str
  export_from:
    description: Set by the action plugin, which gets an export in parts.
    type: int
  report:
    description: A file on the controller that gets an HTML report, with a drawing of the writes over time.
    type: str
  backup_times:
    description: The times of the backups that the report marks, as in RV(backups).
    type: list
    elements: str
    default: []
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
directory:
  description: The directory of the node or the backup.
  returned: if the host has it
  type: str
rank:
  description: A list that sorts last for the host with the newest log.
  returned: with O(locate), if the host has a log
  type: list
condition:
  version_added: 2.4.0
  description: The readable C(end) of the log, its C(faults), the bytes that scavenges C(removed), and C(is_running).
  returned: with O(locate), if the host has a log
  type: dict
backups:
  description: The times at which the backups of the host were begun.
  returned: with O(locate)
  type: list
  elements: str
  sample: [20261218T023000Z]
summary:
  description: What the span holds. Sizes are bytes in the log, and times are in UTC.
  returned: without O(locate)
  type: dict
  contains:
    start: {description: The position at which the span begins., type: int}
    end: {description: The position at which it ends., type: int}
    events: {description: The number of events., type: int}
    size: {description: Their size., type: int}
    first: {description: "The C(position), C(time), C(stream), C(number) and C(type) of the first one.", type: dict}
    last: {description: The same of the last one., type: dict}
    generated:
      description: How many of the events were written by projections or the server.
      type: int
      version_added: 2.4.0
    first_of_clients:
      description: The first of the other events.
      type: dict
      version_added: 2.4.0
    listed:
      description: "With O(show=events), the first 1,000 events."
      type: list
      version_added: 2.4.0
    warnings:
      description: "What the summary leaves out, and what is wrong with the log."
      type: list
      version_added: 2.4.0
    stream_count: {description: The number of streams., type: int}
    is_stream_count_exact: {description: "False above 100,000 streams, where it is an estimate.", type: bool}
    streams:
      description: The largest streams as C(rows) with C(name), C(events) and C(size). A size can lack C(missed) bytes.
      type: dict
    categories: {description: The same by the part of a stream's name before the first dash., type: dict}
    types: {description: The same by the type of the events., type: dict}
    deletion_count: {description: The number of deletions and truncations., type: int}
    deletions: {description: "The last 1,000 of them, with C(position), C(time), C(stream) and C(how).", type: list}
    elections: {description: "The last 1,000 elections, with C(position), C(time) and C(epoch).", type: list}
    scavenged_until: {description: "The end of the last scavenged chunk in the span, or 0.", type: int}
    scavenge_point:
      description: "The last scavenge point, if it follows a listed deletion."
      type: dict
      version_added: 2.4.0
    timeline: {description: The C(events) in each interval of C(seconds) from C(start) on., type: dict}
"""

import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.database.log import messages
from ...module_utils.host.module import finish
from ...module_utils.recovery import inspection
from ...module_utils.recovery.backup import store

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "str", "required": True},
    "data": {"type": "list", "elements": "path", "default": []},
    "path": {"type": "path", "default": store.DIRECTORY},
    "backup": {"type": "str"},
    "aside": {"type": "str"},
    "locate": {"type": "bool", "default": False},
    "since": {"type": "str"},
    "until": {"type": "str", "aliases": ["before"]},
    "stream": {"type": "str"},
    "show": {"type": "str", "choices": list(messages.PARTS), "default": messages.ALL},
    "export": {"type": "str"},
    "export_from": {"type": "int"},
    # Read by the action plugin.
    "fetch": {"type": "str"},
    "rank": {"type": "list", "elements": "raw", "default": []},
    "located": {"type": "dict", "default": {}},
    "leader": {"type": "str", "default": ""},
    "report": {"type": "str"},
    "backup_times": {"type": "list", "elements": "str", "default": []},
}
RULES: dict[str, t.Any] = {"mutually_exclusive": [("backup", "aside")]}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    work = inspection.survey if module.params["locate"] else inspection.inspect
    os.nice(inspection.NICE)
    finish(module, lambda: work(module.params))


if __name__ == "__main__":
    main()
