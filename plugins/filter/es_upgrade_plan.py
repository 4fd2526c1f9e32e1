# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_upgrade_plan: plan the upgrade of a running cluster."""

from __future__ import annotations

import textwrap
import typing as t
from datetime import datetime, timezone

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.common.errors import format_problem_lines
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.upgrade import report, support

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_upgrade_plan
version_added: 1.0.0
short_description: Internal - Plan the upgrade of a running cluster
description:
  - Finds the hops from the running version to another one that the vendor's upgrade documents allow. Lists what each
    hop requires, what it changes irreversibly, and planned options that its version does not know.
  - Prefers a route that keeps the cluster running, and mentions a shorter one that stops it. Marks a hop as inferred if
    no document contains it. A hop that is undocumented, but has worked on real servers, is used only with O(shortest).
  - If the nodes run two versions between which a rolling upgrade is possible, the first hop finishes that interrupted
    upgrade.
  - Refuses hops that no document allows, such as downgrades, and nodes that do not report their version.
extends_documentation_fragment: eventstore.cluster.filters
positional: _input, plan, target
options:
  target:
    description: The version to upgrade to, with all three numbers, such as V(5.0.11).
    type: str
    required: true
  stopped:
    description: The hosts whose nodes may be stopped, each with the C(last_versions) from
      M(eventstore.cluster.es_preflight). Other stopped nodes are assumed to have O(start), or the oldest version of all
      nodes.
    type: dict
    default: {}
  start:
    description: The version of stopped nodes, if neither their host nor a running node shows it.
    type: str
    default: ""
  shortest:
    description: Whether to take the route with the fewest hops, even if more of them stop all nodes.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description:
    - C(lines), the route as text.
    - C(hops), each with C(from), C(to), C(mode) (V(rolling), V(rolling, master last) or V(stop all)), the C(nodes) that
      do not run C(to) yet, the prerequisites C(before), the irreversible changes C(one_way) with C(since), C(text) and
      C(going_back), C(notes), C(sources), C(measured), what was seen of this hop on real servers, and C(inferred),
      which is empty if a document contains this hop.
    - C(problems), as P(eventstore.cluster.es_problems#filter) takes them, if the upgrade is refused. Then C(hops) and
      C(lines) are empty.
    - All other keys are internal.
  type: dict
"""


def es_upgrade_plan(
    gossip: ClusterFacts,
    plan: Plan,
    target: object,
    stopped: HostVars | None = None,
    start: object = "",
    shortest: bool = False,
) -> dict[str, t.Any]:
    found = report.plan_upgrade_route(gossip, plan, str(target), stopped=stopped, start=str(start), shortest=shortest)
    if not found["lines"]:
        return found
    versions = [*(member["es_version"] for member in gossip["members"]), *(hop["to"] for hop in found["hops"])]
    told = " ".join(note for hop in found["hops"] for note in hop["notes"])  # among them the defects of what is to come
    today = datetime.now(timezone.utc).date()
    advice = support.check_vendor_support(versions, today, hint=support.name_supported_releases(today))
    new = format_problem_lines([problem.facts() for problem in advice if problem.text not in told])
    if found["hops"]:  # for the HTML report
        found["overview"]["state"] += [problem.text for problem in advice if problem.text not in told]
    # As the lines above them, which fit next to what Ansible puts before them.
    return {
        **found,
        "lines": found["lines"] + [part for line in new for part in textwrap.wrap(line, 72, subsequent_indent="  ")],
    }


class FilterModule:
    """The collection's filter es_upgrade_plan."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_upgrade_plan": es_upgrade_plan}
