# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspects a cluster for an upgrade: asks every node, and up to 5.x also scans the log of a follower."""

from __future__ import annotations

import hashlib
import typing as t
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.gossip import query
from ...module_utils.cluster.gossip.members import MASTERS
from ...module_utils.cluster.gossip.view import Target
from ...module_utils.common import server_traits
from ...module_utils.common.endpoint import Endpoint
from ...module_utils.common.errors import Playbook
from ...module_utils.deploy.upgrade.obstacles import assessment, catalog, clients, node_checks, survey
from ...module_utils.deploy.upgrade.obstacles.assessment import Assessment, Finding
from ...module_utils.deploy.upgrade.obstacles.log_checks import LogScan, name_skipped_event, scan_running_log
from ...module_utils.deploy.upgrade.obstacles.node_checks import NodeAnswers, Question
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.service.units.planned import locate_data
from ..common import host_calls
from ..common.terminal import show
from . import windows_clients

if t.TYPE_CHECKING:
    from ...module_utils.cluster.gossip.types import ClusterFacts, MemberFacts
    from ...module_utils.config.plan_types import NodePlan, Plan
    from ...module_utils.host.calls import P, R
    from ..common.action import Action

CACHE = "~/.cache/eventstore.cluster"
CACHED_BYTES = 2 * 1024**3  # a shorter log is read in half a minute, so nothing is left on its host
_TCP_PORT = 1113


class _Node(t.NamedTuple):
    member: MemberFacts
    planned: NodePlan
    is_on_windows: bool

    @property
    def is_leader(self) -> bool:
        return self.member["state"] in MASTERS


def inspect_cluster(action: Action, plan: Plan, gossip: ClusterFacts, start: str, target: str) -> Assessment:
    """Assess an upgrade of the running cluster. What cannot be read is reported as not checked."""
    if server_traits.has(start, clients.TCP_LICENSED):
        return Assessment(start, target, [], [], [])
    if not assessment.is_checked(start):
        return assessment.assess_clients(start, target, _ask_modern_nodes(action, plan, gossip))
    scan, unchecked = None, ["The log, because nothing in it affects this upgrade"]
    if assessment.needs_scan(start, target):
        nodes = _list_nodes(plan, gossip)
        scan, reasons = _scan_one_log(action, nodes)
        unchecked = [] if scan else [_describe_missing_scan(nodes, reasons)]
    return assessment.assess(start, target, scan, ask_nodes(action, plan, gossip, scan), unchecked=unchecked)


def ask_nodes(action: Action, plan: Plan, gossip: ClusterFacts, scan: LogScan | None) -> list[NodeAnswers]:
    """Ask each running node up to 5.x. These have no TLS, so a password is sent only from the node's own host."""
    answers: list[NodeAnswers] = []
    user, password = _read_login(action, answers)
    for node in _list_nodes(plan, gossip):
        question = _make_question(node, scan)
        if node.is_on_windows:
            answers += [_ask_from_here(node, question), _find_windows_clients(action, node, question)]
            continue
        try:
            answers.append(call_on(action, node.member["host"], node_checks.ask_own_node, question, user, password))
        except ModuleFailed as error:
            answers += [_ask_from_here(node, question), _report_unread_host(node, error)]
    return answers


def _ask_modern_nodes(action: Action, plan: Plan, gossip: ClusterFacts) -> list[NodeAnswers]:
    answers: list[NodeAnswers] = []
    trust = action.load_trust(plan["tls"])
    admin = Admin(trust, *_read_login(action, answers)) if trust else Admin(None)
    targets = {target.name: target for target in query.read_endpoints(plan["endpoints"], names=True)}
    for node in _list_nodes(plan, gossip):
        question = _make_question(node, None)
        told = node_checks.ask_for_clients(targets[question["name"]], admin, question["version"])
        if node.is_on_windows:
            answers += [told, _find_windows_clients(action, node, question)]
            continue
        try:
            answers.append(call_on(action, node.member["host"], node_checks.add_own_clients, question, told))
        except ModuleFailed as error:
            answers += [told, _report_unread_host(node, error)]
    return answers


def _read_login(action: Action, answers: list[NodeAnswers]) -> tuple[str, str]:
    """Return the user and the password. Without the vault there are none, which is added to ``answers``."""
    try:
        login = action.login
    except AnsibleError:
        text = "Whatever needs a user: eventstore_admin_password cannot be read. Give this run the vault's password"
        answers.append(NodeAnswers(clients=[], found={}, unchecked=[text]))
        return "", ""
    return login.user, login.password


def _make_question(node: _Node, scan: LogScan | None) -> Question:
    member, options = node.member, node.planned["options"]
    return Question(
        name=member["name"],
        address=member["address"],
        version=member["es_version"],
        is_leader=node.is_leader,
        deleted=scan["deleted_sample"] if scan else [],
        groups=scan["caught_up"] if scan else None,
        tcp_port=int(options.get("NodeTcpPort") or options.get("ExtTcpPort") or _TCP_PORT),
        tls_port=int(options.get("ExtSecureTcpPort") or 0),
        log=node.planned["log"],
    )


def describe_skipped_events(action: Action, plan: Plan, gossip: ClusterFacts, position: int | None) -> list[str]:
    """Return a warning for the groups that wrote a checkpoint during the upgrade, which began at this position."""
    reason = "the log of a Windows host cannot be read" if position is not None else "its beginning is not known"
    for node in _list_nodes(plan, gossip):
        if position is None or node.is_on_windows:
            continue
        host, data = node.member["host"], Path(locate_data(node.planned).db)
        try:
            checkpoints = call_on(action, host, survey.list_checkpoints_at_elections, data, position)
        except ModuleFailed as error:
            reason = f"{host}: {error}"
            continue
        names = [name_skipped_event(group, number) for group, number in checkpoints]
        problem = Finding(catalog.SUBSCRIPTION_SKIPS, names, len(names)).problem()
        advice = "Check that the consumers have handled these events"
        return [f"Checkpoints have moved during the upgrade, in {problem.text}. {advice}"] if names else []
    return [
        "A subscription group that wrote a checkpoint during the upgrade may have skipped the event at that "
        f"checkpoint. The log since the upgrade began was not checked for that: {reason}"
    ]


def _list_nodes(plan: Plan, gossip: ClusterFacts) -> list[_Node]:
    """List the nodes of the plan that answer: first the followers that are in sync, and the leader last."""
    nodes = []
    answering = {member["name"]: member for member in gossip["members"] if member["es_version"]}
    for host, machine in plan["hosts"].items():
        for planned in machine["nodes"]:
            member = answering.get(f"{host}/{planned['name']}")
            if member:
                nodes.append(_Node(member, planned, machine["platform"] == "windows"))
    return sorted(nodes, key=lambda node: (not node.member["in_sync"], node.is_leader))


def _scan_one_log(action: Action, nodes: t.Sequence[_Node]) -> tuple[LogScan | None, list[str]]:
    """Return the scan of the first log that can be read, or else why none could."""
    reasons: list[str] = []
    for node in nodes:
        if node.is_on_windows or not node.member["in_sync"]:  # it may lack the latest metadata
            continue
        place, host = locate_data(node.planned), node.member["host"]
        cache = None
        if (node.member["writer_checkpoint"] or 0) > CACHED_BYTES:
            cache = Path(CACHE, f"scan-{hashlib.sha256(place.db.encode()).hexdigest()[:16]}")
        show(f"Checking the log of {node.member['name']}")
        try:
            return call_on(action, host, scan_running_log, Path(place.db), index=Path(place.index), cache=cache), []
        except ModuleFailed as error:
            reasons.append(f"{host}: {error}")
    return None, reasons


def _describe_missing_scan(nodes: t.Sequence[_Node], reasons: t.Sequence[str]) -> str:
    subject = "The log, so neither metadata that lose events, deleted streams, transactions nor projections' queries"
    if not reasons and any(node.is_on_windows for node in nodes):
        return f"{subject}: it cannot be read on Windows. {Playbook('migrate')} checks a copy of it on Linux"
    return f"{subject}: {'; '.join(reasons) or 'no node is in sync'}"


def _ask_from_here(node: _Node, question: Question) -> NodeAnswers:
    member = node.member
    target = Target(Endpoint.parse(member["address"], names=True), member["name"], member["host"])
    return node_checks.ask_node(
        target,
        Admin(None),
        question["version"],
        deleted=question["deleted"],
        groups=question["groups"],
        is_leader=node.is_leader,
    )


def _find_windows_clients(action: Action, node: _Node, question: Question) -> NodeAnswers:
    found, unchecked = windows_clients.find_clients(
        action, node.member["host"], question["tcp_port"], question["log"], question["tls_port"]
    )
    return NodeAnswers(clients=found, found={}, unchecked=unchecked)


def _report_unread_host(node: _Node, error: ModuleFailed) -> NodeAnswers:
    text = f"The TCP clients in the sockets and the log of {node.member['host']}: {error}"
    return NodeAnswers(clients=[], found={}, unchecked=[text])


def call_on(action: Action, host: str, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
    """Do as ``host_calls.call_on``, with progress. The task's own host may be unreachable too: no check needs it."""
    action.shows_progress = True
    try:
        return host_calls.call_on(action, host, function, *arguments, **keywords)
    except AnsibleError as error:
        raise ModuleFailed({"failed": True, "msg": " ".join(error.message.split())}) from None
