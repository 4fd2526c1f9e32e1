# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries the problems of a plan in its key ``cluster``, which is all that a module in an operator's play gets."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Problem, ProblemFacts
from ...module_utils.deploy.plan.group import SEVERAL_CLUSTERS

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan

_KEY = "problems"
# The remedy of the playbooks is a variable that the filter does not read.
_ONE_GROUP = "Pass the hosts of one cluster to es_plan, such as groups['GROUP'] | eventstore.cluster.es_plan(hostvars)"


def attach_problems(plan: Plan) -> Plan:
    """Return the plan, with its problems also in ``cluster`` if it has any."""
    if not plan["problems"]:
        return plan
    problems = []
    for problem in plan["problems"]:
        if problem["code"] == SEVERAL_CLUSTERS:
            problems.append(Problem(SEVERAL_CLUSTERS, problem["text"], _ONE_GROUP).facts())
        else:
            problems.append(problem)
    cluster: t.Any = {**plan["cluster"], _KEY: problems}
    return {**plan, "cluster": cluster}


def detach_problems(holder: t.Any) -> tuple[t.Any, list[ProblemFacts]]:
    """Return a plan or the arguments of a task with a ``cluster`` that the modules accept, and its problems."""
    cluster = holder.get("cluster") if isinstance(holder, t.Mapping) else None
    if not isinstance(cluster, t.Mapping) or _KEY not in cluster:
        return holder, []
    accepted = {name: value for name, value in cluster.items() if name != _KEY}
    return {**holder, "cluster": accepted}, list(cluster[_KEY])
