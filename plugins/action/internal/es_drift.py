# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole of es_drift, on the controller."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.gossip import view
from ...module_utils.common.errors import GossipError, Problem
from ...module_utils.common.untrusted_input import parse_json
from ...module_utils.common.versions import is_release
from ...module_utils.deploy.deployed.following import follow_addresses
from ...module_utils.deploy.drift import find_drift
from ...module_utils.deploy.plan.starts import compute_effective_options
from ...plugin_utils.common.action import USER, Arguments, ControllerAction, Result

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan


class ActionModule(ControllerAction):
    """Compares the options of running nodes with the plan."""

    spec = USER
    silent: t.Container[str] = ()

    def work(self, params: Arguments) -> Result:
        self.plan = follow_addresses(self.plan, self.read_looks())
        targets = [
            target for target in nodes.list_database_nodes(self.plan["endpoints"]) if target.name not in self.silent
        ]
        compared: list[str] = []
        try:
            problems = list(self._compare(targets, params, compared))
        except GossipError as error:  # status still shows what needs no user
            problems = [error.as_problem("options-unknown")]
        return {"changed": False, "compared": compared, "problems": [problem.facts() for problem in problems]}

    def _compare(self, targets: list[view.Target], params: Arguments, compared: list[str]) -> t.Iterator[Problem]:
        plan: Plan = self.plan
        named = {f"{host}/{node['name']}": node for host, machine in plan["hosts"].items() for node in machine["nodes"]}
        admin = Admin.of(targets, self.load_trust(plan["tls"]), params["user"], params["password"] or "")
        targets = _drop_other_version(targets, Admin(self.load_trust(plan["tls"])), plan["version"])
        for target, answer in zip(targets, admin.get(targets, "/info/options")):
            if answer.status == 401:
                raise admin.refusal(target, "read the options of nodes")
            if answer.status == 200:
                compared.append(target.name)
                yield from find_drift(
                    compute_effective_options(plan["version"], named[target.name]), parse_json(answer.body), target.name
                )


def _drop_other_version(targets: list[view.Target], anonymous: Admin, version: str) -> list[view.Target]:
    """During an upgrade, return only the nodes of the planned version: the others have other defaults."""
    planned = []
    for target, info in zip(targets, anonymous.get(targets, "/info")):
        if not info.error and is_release(str(parse_json(info.body)["esVersion"]), version):
            planned.append(target)
    return planned or targets


class Answering(ActionModule):
    """Runs es_drift without the nodes that were ``silent`` a moment ago: one that hangs would cost 10 s."""

    def __init__(self, silent: t.Container[str] = (), **given: t.Any) -> None:
        super().__init__(**given)
        self.silent = silent
