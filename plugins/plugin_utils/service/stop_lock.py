# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the stops and long jobs of one controller's user wait for each other.

It is a queue and no safeguard: the lease or the claim keeps stops apart, for everybody, and refuses.
"""

from __future__ import annotations

import contextlib
import enum
import fcntl
import re
import typing as t
from pathlib import Path

from ansible import constants

from ...module_utils.cluster.gossip import query
from ...module_utils.common.errors import EventStoreError
from ...module_utils.common.wait import wait_until
from ..common.action import HostAction, Result, TaskFailure
from ..common.runs import identify_play
from ..common.terminal import show

# By then, whoever has just taken a lock has written its name there.
_SIGNED_S = 0.5


@contextlib.contextmanager
def lock_stops(cluster: t.Mapping[str, t.Any], owner: str, *, shared: bool) -> t.Iterator[None]:
    """Wait until no other stop of this controller's user runs in the cluster, and keep others waiting.

    ``shared``: a stop that may lose the quorum runs next to others that may, and only waits for those that keep it.
    """
    directory = Path(constants.config.get_config_value("ANSIBLE_HOME")) / "eventstore.cluster"
    with contextlib.ExitStack() as held:
        # All take them in the same order, so that no two wait for each other.
        for key in name_locks(cluster):
            stream = held.enter_context(_lock(directory / f"{key}.lock", cluster, shared))
            stream.truncate(0)
            stream.write(f"{owner}\n")
            stream.flush()
        yield


def name_locks(cluster: t.Mapping[str, t.Any]) -> list[str]:
    """Name a cluster's locks: one for each endpoint, so that runs with one endpoint in common meet there.

    The name would not do: many clusters are called cluster1, and a handler names its cluster after the service. Nor
    would the whole list of endpoints, which changes while a cluster grows. Without endpoints, the name is used.
    """
    try:
        targets = query.read_endpoints(cluster.get("endpoints") or [], names=True)
    except (EventStoreError, ValueError, TypeError):
        targets = []  # the module says what is wrong
    name = re.sub(r"[^A-Za-z0-9_.-]", "_", str(cluster.get("name")))
    return sorted({re.sub(r"[^A-Za-z0-9.-]", "_", str(target.address)) for target in targets}) or [name]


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

    def take() -> bool:
        try:
            fcntl.flock(stream, kind | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    with stream:
        if not wait_until(take, bool, timeout_s=_SIGNED_S).ok:
            stream.seek(0)
            owner = stream.readline().strip() or "one that has only just begun"
            if not owner.startswith(f"{identify_play()}:"):
                show(f"waiting for another stop in {cluster.get('name')}: {owner} ({path})")
            fcntl.flock(stream, kind)
        yield stream


class Rank(enum.IntEnum):
    """The order of the nodes in a task: first those that the quorum may lack, and the leader last, to move it once."""

    STOPPED = 0
    OUTSIDE = 1
    FOLLOWER = 2
    LEADER = 3


@contextlib.contextmanager
def join_queue() -> t.Iterator[t.Callable[[Rank], None]]:
    """Count this task among those of the run that are about to stop a node.

    Yield a function that takes the task's rank, and waits until all others have ended or named at least that rank.
    """
    directory = Path(constants.DEFAULT_LOCAL_TMP)  # type: ignore[attr-defined]
    with contextlib.ExitStack() as opened:
        gates = [opened.enter_context((directory / f"eventstore-stops-{rank.name}.lock").open("a")) for rank in Rank]
        for gate in gates:
            fcntl.flock(gate, fcntl.LOCK_SH)

        def let_others_pass(rank: Rank) -> None:
            for gate in gates[:rank]:
                fcntl.flock(gate, fcntl.LOCK_UN)
            for gate in gates[:rank]:
                fcntl.flock(gate, fcntl.LOCK_EX)
                fcntl.flock(gate, fcntl.LOCK_UN)

        yield let_others_pass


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
