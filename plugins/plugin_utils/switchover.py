# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Makes the switchover before the leader's stop, and the canary that measures the pause of writes.

Both run on the controller, so that no module needs the password of the operator.
"""

from __future__ import annotations

import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.eventstore.cluster.plugins.module_utils.admin import nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.canary import Pulse
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.view import ServerView
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import handover
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.terminal import show
from ansible_collections.eventstore.cluster.plugins.plugin_utils.vaulted import decrypt

WAIT_S = 15.0  # the default of the option wait in cluster
_COST = "{} is the leader and is stopped without a switchover, so clients may be unable to write for up to 10 s: {}"


class Operator:
    """The user of the database who asks for a switchover and writes the canary, from the inventory's variables."""

    def __init__(self, task_vars: t.Mapping[str, t.Any], templar: t.Any) -> None:
        def value(name: str) -> t.Any:
            return decrypt(templar.template(task_vars[name])) if name in task_vars else None

        self.user = str(value("eventstore_admin_user") or "admin")
        self.password = str(value("eventstore_admin_password") or "")
        self.has_canary = bool((value("eventstore_turn") or {}).get("canary"))


class HandedOver(t.NamedTuple):
    """The result of a switchover: ``warnings``, and ``cost``, one more warning if the leader is stopped."""

    warnings: t.Sequence[str] = ()
    cost: str = ""
    has_ended: t.Callable[[], bool] = bool

    def after(self, result: Result) -> list[str]:
        """Return the warnings for this result of es_service. If it has failed, ``has_ended`` looks up the leader."""
        was_stopped = self.cost and (self.has_ended() if result.get("failed") else result.get("changed"))
        return [*self.warnings, *([self.cost] if was_stopped else [])]


def hand_over(cluster: t.Mapping[str, t.Any], host: str, operator: Operator, leaving: t.Collection[str]) -> HandedOver:
    """Do a switchover if a node of ``host`` is the leader, as soon as the stop would be permitted.

    ``cluster``: the option of es_service. ``leaving``: the machines that the play stops with this one, if it may lose
    the quorum. Nothing happens where no cluster is left to lead, or nodes cannot resign.
    """
    try:
        trust = query.build_sweeper(cluster.get("tls")).tls
        look = nodes.Look(cluster["endpoints"], int(cluster.get("cluster_size") or 0) or None, trust)
        wait_s = 0.0 if cluster.get("override") else float(cluster.get("wait", WAIT_S))
    except (EventStoreError, ValueError, TypeError, KeyError):
        return HandedOver()  # the module says what is wrong
    whole = boolean(cluster.get("whole") or False, strict=False)
    turn = handover.await_switchover(look, host, leaving, wait_s=wait_s, whole=whole)
    if not turn.successors and not turn.refusal:
        return HandedOver()
    leader = t.cast(ServerView, turn.cluster.master)

    def has_ended() -> bool:
        running = {node.own.instance_id for node in look().nodes if node.own}
        return not (leader.own and leader.own.instance_id in running)

    if turn.refusal:
        return HandedOver((), _COST.format(leader.name, turn.refusal), has_ended)
    try:
        post = nodes.make_command_sender(turn.cluster, trust, operator.user, operator.password)
        done = handover.hand_over(look, post, turn.successors)
    except EventStoreError as error:
        return HandedOver((), _COST.format(leader.name, error), has_ended)
    show(f"{host}: {done.after} is the leader in place of {done.before}, which can be stopped now")
    return HandedOver(done.warnings)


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


__all__ = ["HandedOver", "Operator", "hand_over", "make_pulse", "warn_of_missing_password"]
