# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Chooses those findings of preflight that forbid playbook promote."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.checks.all_machines import check_all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deployed.changes import check_pending_changes
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, ProblemFacts
from ansible_collections.eventstore.cluster.plugins.module_utils.promotion.refusals import advise_to_give_up
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import OTHER_VERSION

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.deployed.types import Looks
    from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan
    from ansible_collections.eventstore.cluster.plugins.module_utils.promotion.sites import Sites
    from ansible_collections.eventstore.cluster.plugins.module_utils.promotion.steps import Request

# The end of the playbook names the records that are wrong. A promotion must not wait for them.
_OF_DNS = ("dns-missing", "dns-extra")
_MISSING = "data-missing"


def check_machines(
    gossip: t.Mapping[str, t.Any], plan: Plan, looks: Looks, sites: Sites, request: Request
) -> list[ProblemFacts]:
    """Return the problems of the machines. Of those that return, neither data nor version nor peers count.

    A firewall between the sites is a fence, which no message may call a fault before the old nodes are stopped.
    """
    returning = {node.host for node in sites.returning}
    selected = {host: _select(look, host in returning, returning) for host, look in looks.items()}
    members = [member for member in gossip["members"] if member["host"] in looks.keys() - returning]
    found = check_all_machines({**gossip, "members": members}, plan, selected, sizes_change=True)
    missing = [node for node in sites.current if any(each["code"] == _MISSING for each in looks[node.host]["problems"])]
    if missing:
        text, hint = "the node had data, and now has none", "Nothing was changed. If the disk is not mounted, mount it"
        where, remedies = ", ".join(node.host for node in missing), [advise_to_give_up(request, missing)]
        found = [problem for problem in found if problem["code"] != _MISSING]
        found.append(Problem(_MISSING, text, hint, where, remedies).facts())
    current = {host: look for host, look in looks.items() if host not in returning}
    return found or [problem.facts() for problem in check_pending_changes("promote", plan, current)]


def _select(look: t.Mapping[str, t.Any], is_returning: bool, returning: t.Container[str]) -> dict[str, t.Any]:
    passed = (*_OF_DNS, *((OTHER_VERSION, _MISSING) if is_returning else ()))
    peers = [] if is_returning else look.get("unreached_peers", [])
    return {
        **look,
        "problems": [problem for problem in look["problems"] if problem["code"] not in passed],
        "unreached_peers": [peer for peer in peers if peer["host"] not in returning],
    }


__all__ = ["check_machines"]
