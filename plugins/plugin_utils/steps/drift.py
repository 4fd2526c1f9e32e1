# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the options of running nodes with the plan, and the users and the default ACL with the inventory.

It does not compare secrets, which nodes do not show, or the sections of plugins.
"""

from __future__ import annotations

import typing as t

from ansible.utils.display import Display

from ...module_utils.cluster.admin import nodes
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.gossip import members
from ...module_utils.common.errors import GossipError, ProblemFacts
from ...module_utils.common.untrusted_input import parse_json
from ...module_utils.common.versions import is_release
from ...module_utils.config import filter_state
from ...module_utils.deploy.deployed.following import follow_addresses
from ...module_utils.deploy.drift import find_drift
from ...module_utils.deploy.plan.starts import compute_effective_options
from ...module_utils.deploy.reports.half_done import list_foreign_nodes
from ...module_utils.deploy.reports.result import Result, derive_due
from ...module_utils.host.coordination import Note
from ..common.action import TaskFailure
from ..common.passwords import warn_of_undefined
from ..common.remote import notes
from ..common.terminal import show
from ..deploy import access, own_variables
from . import report

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.view import Target
    from ...module_utils.common.errors import Problem
    from ..common.step import StepResult, Task


class Comparison(t.NamedTuple):
    """The nodes that have shown their options, and a problem for each difference."""

    compared: list[str]
    problems: list[ProblemFacts]


_AS_PLANNED = Note[Comparison]("nodes that are as planned")


def check_planned(task: Task) -> StepResult:
    """Ask the nodes at their planned addresses. Only unless ``is_as_planned`` are the hosts worth a login."""
    if path := report.read_html_path(task):
        task.warn(f"{path} is not written: playbook drift has no HTML report. For JSON, let the name end in .json")
    found = compare(task)
    is_as_planned = not found.problems and len(found.compared) == len(nodes.list_database_nodes(task.plan["endpoints"]))
    if is_as_planned:
        notes.keep(_AS_PLANNED, found)
    return {"is_as_planned": is_as_planned}


def conclude(task: Task) -> None:
    """Print what ``check_planned`` has found, or else do as ``check_deployed``."""
    if found := notes.recall(_AS_PLANNED):
        _show(task, found)
    else:
        check_deployed(task)


def check_deployed(task: Task) -> None:
    """Ask the nodes at the addresses that were found on their hosts, and fail if they differ from the plan."""
    looks = task.read_looks()
    task.plan = follow_addresses(task.plan, looks)
    found = compare(task)
    if found.problems:
        of_hosts = (problem for look in looks.values() for problem in look.get("problems", ()))
        problems = [*(each for each in of_hosts if each["code"] == own_variables.CODE), *found.problems]
        failure = TaskFailure.of(problems)
        due = derive_due(problems, task.plan["hosts"])
        report.write_result(task, Result(problems=problems, due=due, errors=[failure.text]))
        raise failure
    _show(task, found)


def _show(task: Task, found: Comparison) -> None:
    line = f"As planned: {', '.join(found.compared)}"
    report.write_result(task, Result(lines=[line]))
    show(line)


def compare(task: Task, silent: t.Container[str] = ()) -> Comparison:
    """Compare the nodes of the task's plan, except those that were ``silent``: one that hangs would cost 10 s."""
    for warning in warn_of_undefined(["password"], task.variables, task._templar):
        Display().warning(warning)  # not in the result: it explains the error that may follow
    targets = [target for target in nodes.list_database_nodes(task.plan["endpoints"]) if target.name not in silent]
    compared: list[str] = []
    try:
        problems = list(_find_differences(task, targets, compared))
    except GossipError as error:  # status still shows what needs no user
        problems = [error.as_problem("options-unknown")]
    return Comparison(compared, [problem.facts() for problem in problems])


def find_filters(task: Task, silent: t.Container[str]) -> list[ProblemFacts]:
    """Without a password, report the nodes that still have the stream existence filter. Insecure ones tell anyone."""
    if task.plan["tls"] or not filter_state.exists(task.plan["version"]):
        return []
    return [problem for problem in compare(task, silent).problems if problem["code"] == filter_state.STILL_ON]


def _find_differences(task: Task, targets: list[Target], compared: list[str]) -> t.Iterator[Problem]:
    plan, login, trust = task.plan, task.login, task.load_trust(task.plan["tls"])
    named = {f"{host}/{node['name']}": node for host, machine in plan["hosts"].items() for node in machine["nodes"]}
    admin = Admin.of(targets, trust, login.user, login.password)
    infos = _read_infos(targets, Admin(trust))
    targets = _drop_other_version(targets, infos, plan["version"])
    unplanned, foreign = access.list_unplanned_options(task), list_foreign_nodes(plan, task.read_looks())
    for target, answer in zip(targets, admin.get(targets, "/info/options")):
        if answer.status == 401:
            raise admin.refusal(target, "read the options of nodes")
        if answer.status == 200:
            compared.append(target.name)
            running = [option for option in parse_json(answer.body) if option.get("name") not in unplanned]
            planned = compute_effective_options(plan["version"], named[target.name])
            has_joined = members.has_joined(str(infos.get(target.name, {}).get("state")))
            yield from find_drift(
                planned, running, target.name, has_joined=has_joined, is_foreign=target.name in foreign
            )
    yield from access.compare(task, login, [target for target in targets if target.name in compared])


def _read_infos(targets: list[Target], anonymous: Admin) -> dict[str, t.Any]:
    """Map the name of each node that answers to its version and state."""
    answers = zip(targets, anonymous.get(targets, "/info"))
    return {target.name: parse_json(info.body) for target, info in answers if not info.error}


def _drop_other_version(targets: list[Target], infos: t.Mapping[str, t.Any], version: str) -> list[Target]:
    """During an upgrade, return only the nodes of the planned version: the others have other defaults."""
    planned = [name for name, info in infos.items() if is_release(str(info["esVersion"]), version)]
    return [target for target in targets if target.name in planned] or targets
