# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks running nodes whether their licence is valid, and when it expires.

Without a key, ``GET /license`` is an empty 404 (measured on 24.10.14 to 26.1.0). The answers with a key were read in
the vendor's LicensingPlugin.cs, LicenseSummary.cs and KeygenLicenseProvider.cs, not measured.
"""

from __future__ import annotations

import re
import typing as t

from ...common import server_traits
from ...common.errors import FormatError, GossipError, Playbook, Problem, Remedy
from ...common.untrusted_input import make_printable, parse_json
from ...config.settings import build_settings
from ..gossip import query
from .client import Unauthorized

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan
    from ..gossip.types import ClusterFacts
    from ..gossip.view import Target
    from .client import Admin

WARNING_DAYS = 30
TIMEOUT_S = 2.0  # a node that could not reach the vendor once gave no answer (measured on 26.1.0)
_PENDING = "Unknown error"  # the answer until the first validation has ended
# Two decimals, and separators that depend on the node's locale.
_DAYS = re.compile(r"(\d[\d\W]{0,15})[.,](\d\d)", re.ASCII)
_RENEW = "Renew it with the vendor: a node whose key is rejected at its next start can shut down"
_NEW_KEY = Remedy("To apply a new key from the inventory", Playbook("site"), Playbook("rolling_restart"))


def select_nodes(endpoints: t.Sequence[t.Any], gossip: ClusterFacts) -> list[Target]:
    """Return the nodes that answer, and run a version that can have a licence key."""
    addresses = set()
    for member in gossip.get("members", ()):
        version = member["es_version"]
        if member["answers"] and server_traits.is_supported(version) and server_traits.traits(version).licence_keys:
            addresses.add(member["address"])
    if not addresses:
        return []
    return [node for node in query.read_endpoints(endpoints, names=True) if str(node.address) in addresses]


def has_free_licence(plan: Plan) -> bool:
    """Tell whether the cluster is a single node without a key. From 26.2 on, it asks for a free licence."""
    if plan["cluster_size"] != 1 or server_traits.traits(plan["version"]).licensed_single_nodes:
        return False
    nodes = (node for machine in plan["hosts"].values() for node in machine["nodes"])
    return not any(
        build_settings(plan["version"], node["options"], node["environment"]).has_licence_key for node in nodes
    )


def check_licences(nodes: t.Sequence[Target], admin: Admin, *, is_free: bool = False) -> list[Problem]:
    """Report the nodes whose licence is invalid or expires soon. Nothing is said of a node that does not tell.

    ``is_free``: they need no licence, so a temporary one does no harm.
    """
    problems = []
    for node in nodes:
        try:
            answer = admin.send("GET", node, "/license", timeout_s=TIMEOUT_S)
            content = parse_json(answer.body)
        except Unauthorized:  # all nodes have the same users
            break
        except (GossipError, FormatError):
            continue
        problem = _judge_answer(answer.status, content, node.name or str(node.address), is_free=is_free)
        if problem:
            problems.append(problem)
    return problems


def _judge_answer(status: int, content: object, where: str, *, is_free: bool) -> Problem | None:
    if status == 404 and isinstance(content, str) and content != _PENDING:
        text = f"the vendor has rejected the licence key ({make_printable(content, 200)})"
        return Problem("licence-invalid", text, "Ask the vendor for a valid key", where, [_NEW_KEY])
    if status != 200 or not isinstance(content, dict):
        return None
    if str(content.get("isExpired")).lower() == "true":
        return Problem("licence-invalid", "the licence has expired", _RENEW, where, [_NEW_KEY])
    if str(content.get("isValid")).lower() == "false" and not is_free:
        text = "the node could not validate its licence key, and runs with a temporary licence"
        hint = "Check that the host reaches the vendor's licence server over HTTPS; the node's log has the error"
        return Problem("licence-invalid", text, hint, where)
    days = _parse_days(content.get("daysRemaining"))
    if days is None or days > WARNING_DAYS:
        return None
    left = f"{int(days)} days" if days >= 2 else "less than 2 days"
    return Problem("licence-ends-soon", f"the licence expires in {left}", _RENEW, where, [_NEW_KEY])


def _parse_days(shown: object) -> float | None:
    found = _DAYS.fullmatch(str(shown))
    if not found:
        return None
    return int(re.sub("[^0-9]", "", found[1])) + int(found[2]) / 100
