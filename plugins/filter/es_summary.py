# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_summary: summarize a play."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.reports import summary
from ..plugin_utils.common.deprecation import deprecate_filter

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_summary
version_added: 2.0.0
short_description: Internal - Deprecated - Summarize a play
description:
  - Deprecated, will be removed in 4.0.0. No playbook of this collection uses it.
  - Lists advice about hosts, pending restarts, the steps of a rolling restart or upgrade, and the hosts on which
    the play succeeded or failed. Says why the play must fail, if it must.
  - Also reads C(services_results), what M(eventstore.cluster.es_service) returned for each service.
extends_documentation_fragment:
  - eventstore.cluster.filters
  - eventstore.cluster.filters.play
  - eventstore.cluster.filters.hostvars
positional: _input, plan, hosts, left, hostvars
options:
  done:
    description: What the play has done, such as V(deployed). Without it, the hosts are not listed.
    type: str
    default: ""
  not_met:
    description: RV(eventstore.cluster.es_gossip_facts#module:not_met), or an empty string if the condition was met.
    type: str
    default: ""
  version:
    description: Whether the play must fail if a node does not run the planned version.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: C(lines), the summary, and C(failure), why the play must fail, or an empty string.
  type: dict
"""


def es_summary(
    gossip: t.Mapping[str, t.Any],
    plan: Plan,
    hosts: Hosts,
    left: Hosts,
    hostvars: HostVars,
    done: object = "",
    check: bool = False,
    not_met: object = "",
    version: bool = False,
) -> summary.Summary:
    return summary.summarise_play(
        gossip, plan, hosts, left, hostvars, done=str(done), check=check, not_met=str(not_met), version=version
    )


class FilterModule:
    """The collection's filter es_summary."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_summary": deprecate_filter(es_summary)}
