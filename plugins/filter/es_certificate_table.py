# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_certificate_table: format the certificates of a cluster as a table."""

from __future__ import annotations

import time
import typing as t

from ..module_utils.deploy.reports import overview

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_certificate_table
version_added: 2.0.0
short_description: Internal - Format the certificates of a cluster as a table
description:
  - Lists for each host how many days its certificate is still valid, which names it carries, and which nodes accept
    it.
  - Reads the results of M(eventstore.cluster.es_certificates) with the state V(tried), registered as
    C(certificates_result).
extends_documentation_fragment: eventstore.cluster.filters.machines
positional: _input, hostvars
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The lines of the table.
  type: list
  elements: str
"""


def es_certificate_table(hosts: Hosts, hostvars: HostVars) -> list[str]:
    return overview.format_certificate_table(
        {str(host): hostvars[host]["certificates_result"] for host in hosts}, time.time()
    )


class FilterModule:
    """The collection's filter es_certificate_table."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_certificate_table": es_certificate_table}
