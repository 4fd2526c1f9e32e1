# SPDX-License-Identifier: GPL-3.0-or-later
"""Warns of a licence before a playbook changes anything, because a node validates its key again at each start."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import licences
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.common.errors import format_problem_lines
from ..common.passwords import VARIABLE, explain_unresolved

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import ClusterFacts
    from ..common.action import Action


def warn_of_licences(action: Action, cluster: t.Mapping[str, t.Any], gossip: ClusterFacts) -> list[str]:
    """Return one warning for each problem with the licence, with all nodes that have it."""
    nodes = licences.select_nodes(cluster["endpoints"], gossip)
    given = action.variables.get(VARIABLE)
    if not nodes or explain_unresolved(given, action._templar):  # the first task that needs the password says why
        return []
    trust = action.load_trust(cluster["tls"])
    admin = Admin(None)  # the password is sent over TLS only
    if trust:
        login = action.login
        admin = Admin(trust, login.user, login.password)
    problems = licences.check_licences(nodes, admin, is_free=licences.has_free_licence(action.plan))
    return [line.removeprefix("- ") for line in format_problem_lines(problem.facts() for problem in problems)]
