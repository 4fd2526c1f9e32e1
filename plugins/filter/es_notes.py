# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_notes: format advice about machines."""

from __future__ import annotations

import typing as t

from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.reports import summary

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_notes
version_added: 2.0.0
short_description: Internal - Format advice about hosts
description:
  - Formats the C(notes) that M(eventstore.cluster.es_preflight) returned for each host, registered as
    C(preflight_look). Without that, they are the notes of C(preflight_plan).
extends_documentation_fragment: eventstore.cluster.filters.machines
positional: _input, hostvars
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: One line for each note.
  type: list
  elements: str
"""


def es_notes(hosts: Hosts, hostvars: HostVars) -> list[str]:
    looks = collect_preflight_results(hosts, hostvars)
    if not looks:
        looks = {host: hostvars[host].get("preflight_plan", {}).get("hosts", {}).get(host, {}) for host in hosts}
    return summary.format_machine_notes(
        {host: [str(note) for note in look.get("notes", [])] for host, look in looks.items()}
    )


class FilterModule:
    """The collection's filter es_notes."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_notes": es_notes}
