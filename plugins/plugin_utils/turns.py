# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Stops of database nodes that one controller runs: one after the other.

The lease of the managers keeps stops apart for everybody; the lock here also does so where there are no managers, for
the hosts of one play and the plays of one user, and it waits. The switchover before the leader's stop, and the canary
that measures the pause of writes, run here too, so that no module needs the password of the operator.
"""

from __future__ import annotations

import contextlib
import fcntl
import re
import threading
import time
import typing as t
from pathlib import Path

from ansible import constants
from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.eventstore.cluster.plugins.module_utils.admin import nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.canary import Pulse
from ansible_collections.eventstore.cluster.plugins.module_utils.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.progress import Progress
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import handover
from ansible_collections.eventstore.cluster.plugins.plugin_utils.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.runs import identify_play
from ansible_collections.eventstore.cluster.plugins.plugin_utils.terminal import show
from ansible_collections.eventstore.cluster.plugins.plugin_utils.vaulted import decrypt

# A restart that takes longer than this shows its progress, and again after each such time.
PROGRESS_INTERVAL_S = 10.0
WAIT_S = 15.0  # the default of the option wait in cluster
_COST = "{} is the leader and is stopped without a switchover, so clients may be unable to write for up to 10 s: {}"


@contextlib.contextmanager
def lock_stops(cluster: t.Mapping[str, t.Any], owner: str, *, shared: bool) -> t.Iterator[None]:
    """Wait until no other stop of this controller's user runs in the cluster, and keep others waiting.

    ``shared``: a stop that may lose the quorum runs next to others that may, and only waits for those that keep it.
    """
    directory = Path(constants.config.get_config_value("ANSIBLE_HOME")) / "eventstore.cluster"
    with contextlib.ExitStack() as held:
        # All take them in the same order, so that no two wait for each other.
        for key in _name_locks(cluster):
            stream = held.enter_context(_lock(directory / f"{key}.lock", cluster, shared))
            stream.truncate(0)
            stream.write(f"{owner}\n")
            stream.flush()
        yield


def _name_locks(cluster: t.Mapping[str, t.Any]) -> list[str]:
    """Name a cluster's locks: one for each endpoint, so that runs with one endpoint in common meet there.

    The name alone would not do, because many clusters are called cluster1. Nor would the whole list of endpoints, which
    changes while a cluster grows. Without endpoints, as with override alone, the name is used.
    """
    try:
        targets = query.read_endpoints(cluster.get("endpoints") or [], names=True)
    except (EventStoreError, ValueError, TypeError):
        targets = []  # the module says what is wrong
    name = re.sub(r"[^A-Za-z0-9_.-]", "_", str(cluster.get("name")))
    return sorted({f"{name}-{re.sub('[^0-9A-Fa-f.]', '_', str(target.address))}" for target in targets}) or [name]


@contextlib.contextmanager
def _lock(path: Path, cluster: t.Mapping[str, t.Any], shared: bool) -> t.Iterator[t.TextIO]:
    kind = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        stream = path.open("a+")
    except OSError as error:
        raise TaskFailure(
            f"{path} cannot be locked: {error.strerror}. Set ANSIBLE_HOME to a directory of your own."
        ) from None
    with stream:
        try:
            fcntl.flock(stream, kind | fcntl.LOCK_NB)
        except BlockingIOError:
            stream.seek(0)
            owner = stream.readline().strip() or "one that has only just begun"
            show(f"waiting for another stop in {cluster.get('name')}: {owner} ({path})")
            fcntl.flock(stream, kind)
        yield stream


@contextlib.contextmanager
def show_progress(cluster: t.Mapping[str, t.Any], host: str) -> t.Iterator[None]:
    """During a restart, print the progress of the nodes that are not in sync, if this controller can reach them."""
    try:
        targets = query.read_endpoints(cluster.get("endpoints") or [], names=True)
        cluster_size = int(cluster.get("cluster_size") or 0) or None  # text where a template gives it, up to 2.18
        sweeper = query.build_sweeper(cluster.get("tls"))
    except (EventStoreError, ValueError, TypeError):
        yield  # the module says what is wrong
        return
    over = threading.Event()

    def follow() -> None:
        progress = Progress()
        while not over.wait(PROGRESS_INTERVAL_S):
            found = view.ClusterView(query.ask(targets, PROGRESS_INTERVAL_S / 2, sweeper), cluster_size)
            for line in progress.lines(found, time.monotonic()):
                show(f"{host}: {line}")

    thread = threading.Thread(target=follow, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        # Wait no longer: a thread that fails can hang in a lock that this worker was forked with.
        thread.join(PROGRESS_INTERVAL_S)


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
    master = t.cast("view.ServerView", turn.cluster.master)

    def has_ended() -> bool:
        running = {node.own.instance_id for node in look().nodes if node.own}
        return not (master.own and master.own.instance_id in running)

    if turn.refusal:
        return HandedOver((), _COST.format(master.name, turn.refusal), has_ended)
    try:
        post = nodes.make_command_sender(turn.cluster, trust, operator.user, operator.password)
        done = handover.hand_over(look, post, turn.successors)
    except EventStoreError as error:
        return HandedOver((), _COST.format(master.name, error), has_ended)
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


class ExclusiveAction(HostAction):
    """Runs the module while no stop of this controller runs in the same cluster; ``work``: what the lease is for."""

    _supports_async = False  # the lock would be given back before the end
    work: t.ClassVar[str]

    def run_on_posix(self) -> Result:
        return self._run_exclusively(super().run_on_posix)

    def run_on_windows(self) -> Result:
        result = self._run_exclusively(super().run_on_windows)
        for line in self.describe(result):
            show(f"{self.subject}: {line}")
        return result

    def _run_exclusively(self, run: t.Callable[[], Result]) -> Result:
        cluster = self._inline_authorities()
        if not isinstance(cluster, dict) or self._task.check_mode or self._task.args.get("state") == "stopped":
            return run()
        owner = f"{self.work} by {identify_play()}:{self.host}"
        self._task.args["cluster"] = {"owner": owner, **cluster}
        with lock_stops(cluster, owner, shared=False):
            return run()


__all__ = [
    "ExclusiveAction",
    "HandedOver",
    "Operator",
    "hand_over",
    "identify_play",
    "lock_stops",
    "make_pulse",
    "show_progress",
    "warn_of_missing_password",
]
