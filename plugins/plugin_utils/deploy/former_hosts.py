# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the former hosts of a cluster what they tell clients. That needs no SSH, and they get no password."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...module_utils.cluster.gossip import query
from ...module_utils.common.http import certificate, sweep, tls
from ...module_utils.deploy.reports import former_hosts
from .inventory_plan import make_plan

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import ClusterFacts
    from ...module_utils.cluster.gossip.view import Target, View
    from ...module_utils.common.errors import Problem
    from ...module_utils.config.plan_types import PlannedEndpoint
    from ..common.action import Action

_TIMEOUT_S = 2.0


def check(action: Action, gossip: ClusterFacts) -> list[Problem]:
    """Return the problems of the former hosts whose nodes run apart from the cluster."""
    plan, looks = action.plan, action.read_looks()
    if not former_hosts.has_any(plan, looks):
        return []
    hosts = former_hosts.list_former_hosts(plan, looks, _plan_leaving_endpoints(action))
    views = _ask(action, former_hosts.list_targets(hosts)) if hosts else []
    return former_hosts.report(plan, looks, gossip, hosts, views)


def _plan_leaving_endpoints(action: Action) -> list[PlannedEndpoint]:
    hosts = action.plan["hosts"]
    leaving = [host for host, machine in hosts.items() if machine.get("leaving")]
    if not leaving:
        return []
    whole = make_plan(list(hosts), action.variables["hostvars"], with_leaving=True)
    return [endpoint for endpoint in whole["endpoints"] if endpoint["host"] in leaving]


def _ask(action: Action, targets: t.Sequence[Target]) -> list[View]:
    """Ask without a user, because such an address may belong to anybody by now."""
    context = action.load_trust(action.plan["tls"])
    with sweep.Sweeper(sweep.Access(context) if context else None) as sweeper:
        views = query.ask(targets, _TIMEOUT_S, sweeper)
        # Only its address is on record, and the node may have advertised a name. The CA is still verified.
        renamed = [_use_own_name(view) for view in views if view.error == tls.WRONG_NAME]
        return [*views, *(query.ask(renamed, _TIMEOUT_S, sweeper) if renamed else ())]


def _use_own_name(view: View) -> Target:
    """Return the target with a name that its certificate covers."""
    presented = certificate.read(view.answer.certificate)
    names = presented.names if presented else ()
    return replace(view.target, server_name=names[0].replace("*", "node")) if names else view.target
