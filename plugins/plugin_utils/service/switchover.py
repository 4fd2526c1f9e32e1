# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Makes the switchover before the leader's stop, and the canary that measures the pause of writes.

Both run on the controller, so that no module needs the password of the operator.
"""

from __future__ import annotations

import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs, nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.canary import Pulse
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import Groups
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView, ServerView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Again,
    EventStoreError,
    ServiceError,
    read_problem,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import handover
from ansible_collections.eventstore.cluster.plugins.plugin_utils.cluster import endpoint_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.terminal import show
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.vaulted import decrypt

if t.TYPE_CHECKING:
    import ssl

# These operations replace the data or follow a disaster, so a backlog must not prevent their full stop.
_RECOVERIES = ("restore", "clone", "promote")
WAIT_S = 15.0  # the default of the option wait in cluster
_COST = "{} is the leader and is stopped without a switchover, so clients may be unable to write for up to 10 s: {}"
_SKIPPED = "es_service can make neither a switchover nor the check that no subscription skips events, because {}"
NO_ENDPOINTS = _SKIPPED.format("the task has no cluster.endpoints. From 20.6 on, list all nodes there")


class Operator:
    """The user of the database who asks for a switchover and writes the canary, from the inventory's variables."""

    def __init__(self, task_vars: t.Mapping[str, t.Any], templar: t.Any) -> None:
        def value(name: str) -> t.Any:
            return decrypt(templar.template(task_vars[name])) if name in task_vars else None

        self.user = str(value("eventstore_admin_user") or "admin")
        self.password = str(value("eventstore_admin_password") or "")
        self.has_canary = bool((value("eventstore_turn") or {}).get("canary"))
        self.may_skip = _list_groups(value(backlogs.OVERRIDE))
        self.unfiltered = _list_groups(value(backlogs.UNFILTERED))
        self.rerun: backlogs.Rerun = Again

    def protect_subscriptions(self, cluster: ClusterView, trust: ssl.SSLContext | None, wait_s: float) -> list[str]:
        """Wait for backlogs before an election and return warnings. Raise ServiceError if a group would skip events."""
        groups = self.find_groups(cluster, trust)
        if not groups:
            return []
        return backlogs.await_backlogs(groups, self.may_skip, wait_s, show=_show_once, rerun=self.rerun)

    def find_groups(self, cluster: ClusterView, trust: ssl.SSLContext | None) -> Groups | None:
        """Return the subscription groups; None if there is no leader from 20.6 on to ask."""
        if not (cluster.is_modern and cluster.master and cluster.master.target):
            return None
        return Groups(cluster.master.target, Admin(trust, self.user, self.password if trust else ""), self.unfiltered)


def _list_groups(given: object) -> list[str]:
    """Return the names in a list, or in a text with commas."""
    names = given if isinstance(given, list) else str(given).split(",")
    return [str(name).strip() for name in names] if given else []


def _show_once(line: str) -> None:
    """Show the result of a check that a run repeats, unless it is the same as before."""
    if notes.read("subscriptions at risk") != line:
        notes.write("subscriptions at risk", line)
        show(line)


class HandedOver(t.NamedTuple):
    """The result of a switchover: ``warnings``, and ``cost``, one more warning if the leader is stopped.

    ``elections``: how many the switchover has caused. ``skipped``: a warning if the endpoints of the task do not show
    whether the service is the leader.
    """

    warnings: t.Sequence[str] = ()
    cost: str = ""
    has_ended: t.Callable[[], bool] = bool
    elections: int = 0
    skipped: str = ""

    def after(self, result: Result) -> list[str]:
        """Return the warnings for this result of es_service. If it has failed, ``has_ended`` looks up the leader."""
        was_stopped = self.cost and (self.has_ended() if result.get("failed") else result.get("changed"))
        return [*self.warnings, *([self.cost] if was_stopped else [])]


class Batch(t.NamedTuple):
    """The hosts that a play stops at the same time, and the service that this task stops."""

    hosts: t.Sequence[str] = ()
    service: str = ""
    play: str = ""


def _decide_once(subject: str, host: str, batch: Batch, protect: t.Callable[[], list[str] | None]) -> list[str]:
    """Give all hosts of a batch the same verdict, so that a borderline backlog stops either all of them or none.

    ``protect`` returns None if there was nothing to decide. A service that asks a second time gets a new verdict.
    """
    asker = [host, batch.service]
    with notes.lock_note(subject):
        note = notes.read(subject)
        if not note or host not in note["hosts"] or asker in note["askers"]:
            note = {"hosts": list(batch.hosts), "askers": [], "warnings": [], "refusal": None}
            try:
                note["warnings"] = protect()
            except ServiceError as error:
                note["refusal"] = error.as_problem(backlogs.CODE).facts()
        note["askers"].append(asker)
        notes.write(subject, None if note["warnings"] is None else note)
    if note["refusal"]:
        raise ServiceError.of(read_problem(note["refusal"]))
    return list(note["warnings"] or ())


def _ends_leadership(cluster: ClusterView, hosts: t.Container[str], *, is_forced: bool) -> bool:
    """Tell whether stopping these machines stops the leader or, in a forced stop, takes its quorum away."""
    staying = [node for node in cluster.in_sync if not (node.target and node.target.host in hosts)]
    loses_quorum = is_forced and len(staying) < min(cluster.quorum_size, len(cluster.in_sync))
    return cluster.master is not None and (cluster.master not in staying or loses_quorum)


def _is_exempt(cluster: t.Mapping[str, t.Any], turn: handover.Switchover, *, removes: bool) -> bool:
    """Tell whether this is the full stop of a removal or a recovery. A switchover is never exempt."""
    return not turn.successors and (removes or cluster.get("hold") in _RECOVERIES)


def _explain_skipped(turn: handover.Switchover, host: str, *, is_forced: bool) -> str:
    """Return a warning if a service of ``host`` may be the leader, although no switchover is planned."""
    cluster = turn.cluster
    if not any(node.own for node in cluster.nodes):
        return _SKIPPED.format("no node has answered the controller. If nodes are running, check eventstore_query_from")
    if not cluster.is_modern or turn.successors:
        return ""
    own = [node for node in cluster.nodes if node.target and node.target.host == host]
    if not own:
        return _SKIPPED.format(f"no endpoint is known to be on {host}. {endpoint_hosts.ADVICE}")
    if len(own) > 1 and cluster.master in own and not is_forced:
        return f"es_service can make no switchover, because the nodes that are not on {host} have no quorum"
    return ""


def hand_over(
    cluster: t.Mapping[str, t.Any],
    host: str,
    operator: Operator,
    leaving: t.Collection[str],
    batch: Batch,
    *,
    check: bool = False,
    removes: bool = False,
) -> HandedOver:
    """Do a switchover if a node of ``host`` is the leader, as soon as the stop would be permitted.

    ``cluster``: the option of es_service. ``leaving``: the machines that the play stops with this one, if it may lose
    the quorum. There is no switchover if no cluster is left to lead, or nodes cannot resign.

    Raise ServiceError if the stop would make a subscription skip events. With ``check``, only that is checked.
    ``removes``: the service is removed.
    """
    try:
        trust = query.build_sweeper(cluster.get("tls")).tls
        look = nodes.Look(cluster["endpoints"], int(cluster.get("cluster_size") or 0) or None, trust)
        wait_s = float(cluster.get("wait", WAIT_S))
    except (EventStoreError, ValueError, TypeError, KeyError):
        # The module says what is wrong, but needs no endpoints for a forced stop.
        return HandedOver(skipped="" if cluster.get("endpoints") else NO_ENDPOINTS)
    whole = boolean(cluster.get("whole") or False, strict=False)
    is_forced = bool(cluster.get("override"))
    turn = handover.await_switchover(look, host, leaving, wait_s=0.0 if is_forced or check else wait_s, whole=whole)

    def protect(now: ClusterView = turn.cluster) -> list[str] | None:
        if not _ends_leadership(now, {host, *batch.hosts} if is_forced else {host}, is_forced=is_forced):
            return None
        return operator.protect_subscriptions(now, trust, wait_s)

    if not is_forced:
        warnings = protect() or []
    elif _is_exempt(cluster, turn, removes=removes):
        warnings = []
    else:
        warnings = _decide_once(f"backlogs {batch.play} {cluster.get('name')} {check}", host, batch, protect)
    if check or not (turn.successors or turn.refusal):
        return HandedOver(warnings, skipped=_explain_skipped(turn, host, is_forced=is_forced))
    leader = t.cast(ServerView, turn.cluster.master)

    def has_ended() -> bool:
        running = {node.own.instance_id for node in look().nodes if node.own}
        return not (leader.own and leader.own.instance_id in running)

    if turn.refusal:
        return HandedOver(warnings, _COST.format(leader.name, turn.refusal), has_ended)
    try:
        post = nodes.make_command_sender(turn.cluster, trust, operator.user, operator.password)
        done = handover.hand_over(
            look, post, turn.successors, lambda now: operator.protect_subscriptions(now, trust, wait_s)
        )
    except EventStoreError as error:
        if backlogs.CODE in error.codes:
            raise
        # The attempts can have taken minutes, and the stop causes one more election.
        warnings = list(dict.fromkeys([*warnings, *(protect(look()) or ())]))
        return HandedOver(warnings, _COST.format(leader.name, error), has_ended)
    show(f"{host}: {done.after} is the leader in place of {done.before}, which can be stopped now")
    return HandedOver([*warnings, *done.warnings], elections=done.elections)


def warn_of_missing_password(cluster: t.Mapping[str, t.Any], operator: Operator) -> list[str]:
    """Warn in check mode, while it can be avoided, that the run could make no switchover. No node is asked."""
    needs_user = cluster.get("tls") and len(cluster.get("endpoints") or ()) > 1 and not cluster.get("override")
    if operator.password or not needs_user:
        return []
    return [
        "Without eventstore_admin_password the leader would be stopped without a switchover, so clients may be unable "
        "to write for up to 10 s. Set it before the real run"
    ]


def make_pulse(cluster: t.Mapping[str, t.Any], operator: Operator) -> Pulse:
    """Return a canary that writes events while a node is down."""
    admin = Admin(query.build_sweeper(cluster.get("tls")).tls, operator.user, operator.password)
    return Pulse(nodes.list_database_nodes(cluster["endpoints"]), admin)
