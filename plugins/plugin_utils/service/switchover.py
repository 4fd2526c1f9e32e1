# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the switchover before the leader's stop, and the canary that measures the pause of writes.

Both run on the controller, so that no module needs the password of the operator. Without a password that the nodes
accept, the host makes the switchover (``service/stopping/as_node.py``).
"""

from __future__ import annotations

import contextlib
import functools
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils.cluster.admin import backlogs, nodes
from ...module_utils.cluster.admin.canary import Pulse
from ...module_utils.cluster.admin.client import Admin
from ...module_utils.cluster.gossip import query
from ...module_utils.common.errors import EventStoreError, ServiceError, read_problem
from ...module_utils.common.untrusted_input import parse_json
from ...module_utils.service.stopping import handover, preparation
from ...module_utils.service.stopping.node_queries import OPTIONS
from ...module_utils.service.stopping.preparation import HandedOver
from ..cluster import endpoint_hosts
from ..common.inventory_variables import Reader
from ..common.remote import notes
from ..common.terminal import show

if t.TYPE_CHECKING:
    import ssl

    from ...module_utils.cluster.gossip.timeline import Watched
    from ...module_utils.cluster.gossip.view import Target
    from ..common.admin_login import AdminLogin

WAIT_S = 15.0  # the default of the option wait in cluster
_SKIPPED = "es_service can make neither a switchover nor the check that no subscription skips events, because {}"
NO_ENDPOINTS = _SKIPPED.format("the task has no cluster.endpoints. From 20.6 on, list all nodes there")


class Operator(preparation.Caller):
    """The user of the database who asks for a switchover and writes the canary, with the inventory's wishes.

    ``rehearse`` is called before a switchover. It raises if the stop would be refused, and says if there is one.
    """

    def __init__(self, task_vars: t.Mapping[str, t.Any], templar: t.Any, login: AdminLogin) -> None:
        super().__init__()
        value = Reader.with_templar(task_vars, templar).read
        self.user, self.password = login.user, login.password
        self.has_canary = bool((value("eventstore_turn") or {}).get("canary"))
        self.may_skip = _list_groups(value(backlogs.OVERRIDE))
        self.unfiltered = _list_groups(value(backlogs.UNFILTERED))
        self.rehearse: t.Callable[[], bool] = lambda: True

    def is_accepted(self, cluster: t.Mapping[str, t.Any]) -> bool:
        """Tell whether the controller can prepare a stop: the nodes need no user, or do not refuse this one."""
        if not cluster.get("tls"):
            return True
        try:
            trust = query.build_sweeper(cluster["tls"]).tls
            targets = nodes.list_database_nodes(cluster["endpoints"])
        except (EventStoreError, ValueError, TypeError, KeyError):
            return True  # the module says what is wrong
        return self.is_known_to(targets, trust)

    def is_known_to(self, targets: t.Sequence[Target], trust: ssl.SSLContext | None) -> bool:
        """Tell whether these nodes show their gossip to everyone, and accept the password. Silence counts as yes.

        The leader alone can refuse a new password (Traits.keeps_old_logins), and it is the node that has to resign.
        """
        if not self.password:
            return False
        admin = Admin(trust, self.user, self.password)
        for path, as_user in ((OPTIONS, True), ("/gossip", False)):
            statuses = [answer.status for answer in admin.get(targets, path, as_user=as_user, timeout_s=nodes.SWEEP_S)]
            refusing = [target for target, status in zip(targets, statuses) if status == 401]
            if 401 in statuses and (200 not in statuses or _has_leader(admin, refusing)):
                return False
        return True

    def show(self, line: str) -> None:
        """Show the result of a check that a run repeats, unless it is the same as before."""
        if notes.read("subscriptions at risk") != line:
            notes.write("subscriptions at risk", line)
            show(line)


def _has_leader(admin: Admin, targets: t.Sequence[Target]) -> bool:
    """Tell whether one of these nodes says that it is the leader."""
    for answer in admin.get(targets, "/info", as_user=False, timeout_s=nodes.SWEEP_S):
        with contextlib.suppress(EventStoreError, KeyError, TypeError):
            if str(parse_json(answer.body)["state"]).lower() == "leader":
                return True
    return False


def _list_groups(given: object) -> list[str]:
    """Return the names in a list, or in a text with commas."""
    names = given if isinstance(given, list) else str(given).split(",")
    return [str(name).strip() for name in names] if given else []


class Batch(t.NamedTuple):
    """The hosts that a play stops at the same time, and the service that this task stops."""

    hosts: t.Sequence[str] = ()
    service: str = ""
    play: str = ""


def decide_once(
    cluster: t.Mapping[str, t.Any], host: str, batch: Batch, protect: preparation.Protect, *, check: bool
) -> list[str]:
    """Give all hosts of a batch the same verdict, so that a borderline backlog stops either all of them or none.

    ``protect`` returns None if there was nothing to decide. A service that asks a second time gets a new verdict.
    """
    subject, asker = f"backlogs {batch.play} {cluster.get('name')} {check}", [host, batch.service]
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
    is_exempt: bool = False,
    maintenance: bool = False,
) -> HandedOver:
    """Do a switchover if a node of ``host`` is the leader, as soon as the stop would be permitted.

    ``cluster``: the option of es_service. ``leaving``: the machines that the play stops with this one, if it may lose
    the quorum. There is no switchover if no cluster is left to lead, or nodes cannot resign.

    Raise ServiceError if the stop would make a subscription skip events. With ``check``, only that is checked.
    ``is_exempt``, ``maintenance``: as in ``PlannedStop``.
    """
    try:
        trust = query.build_sweeper(cluster.get("tls")).tls
        look = nodes.ClusterPoller(cluster["endpoints"], int(cluster.get("cluster_size") or 0) or None, trust)
        wait_s = float(cluster.get("wait", WAIT_S))
    except (EventStoreError, ValueError, TypeError, KeyError):
        # The module says what is wrong, but needs no endpoints for a forced stop.
        return HandedOver(skipped="" if cluster.get("endpoints") else NO_ENDPOINTS)
    whole = boolean(cluster.get("whole") or False, strict=False)
    is_forced = bool(cluster.get("override"))
    stop = preparation.PlannedStop(host, leaving, batch.hosts, is_forced, is_exempt, wait_s, whole, check, maintenance)
    turn = stop.await_turn(look)
    if turn.successors and not (turn.refusal or check or operator.rehearse()):
        return HandedOver()
    decide = functools.partial(decide_once, cluster, host, batch, check=check)
    handed = preparation.prepare(stop, turn, look, trust, operator, decide)
    if handed.moved:
        show(f"{host}: {handed.moved}")
    if check or not (turn.successors or turn.refusal):
        return handed._replace(skipped=_explain_skipped(turn, host, is_forced=is_forced))
    return handed


def note_switchover(host: str, watched: Watched | None) -> None:
    """Keep the events of a switchover that another task has made, for the report on the former leader's restart."""
    notes.write(f"switchover {host}", watched)


def take_noted_switchover(host: str) -> Watched | None:
    """Return the noted events once."""
    watched: Watched | None = notes.read(f"switchover {host}")
    if watched:
        note_switchover(host, None)
    return watched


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
