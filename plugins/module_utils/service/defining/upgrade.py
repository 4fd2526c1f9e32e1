# SPDX-License-Identifier: GPL-3.0-or-later
"""A restart after which something else runs, such as another version, and the rollback if that fails.

Configuration files of two versions lie side by side: ``PATH.VERSION`` is used next, or kept for a rollback. Where the
version stays, and only the configuration changes on all nodes together, ``PATH.before`` is kept. A step that is
interrupted is done again from its beginning: ``PATH`` is always one of the two files, and whole.
"""

from __future__ import annotations

import contextlib
import functools
import os
import typing as t
from dataclasses import dataclass, field, replace
from pathlib import Path, PurePath

from ...common import server_traits
from ...common.errors import SEE_STATUS, EventStoreError, HostError, ServiceError
from ...common.versions import is_release
from ...database import history_marker
from ...database.old_index import Rebuild, may_rebuild
from ...host import activity
from ...host.files import atomic
from ..controlling.control import Control
from ..running import process_tree, readiness
from ..states import Kind
from ..stopping.permission import Permission
from ..stopping.rejoin import OthersAway
from .secondary_indexes import LinuxDirectory, SecondaryIndexes

if t.TYPE_CHECKING:
    from ..running.processes import ServiceProcesses
    from ..running.restart_check import NodeAtStop
    from ..starting.place import Place
    from ..states import ServiceOutcome
    from ..stopping.peers import ClusterClient

AnyPath = t.TypeVar("AnyPath", bound=PurePath)


class Change(Control):
    """A restart in which ``previous`` ends, and runs again if what follows does not come up.

    ``start``, ``end``: what an operator calls the two. What is to run is written between the stop and the start: a
    service that exits by itself must not come back half changed.
    """

    def __init__(self, running: ServiceProcesses, previous: Control, start: str, end: str, **given: t.Any) -> None:
        super().__init__(running, **given)
        self._previous = previous
        self._start, self._end = start, end
        self._notes: list[str] = []

    def prepare(self, result: ServiceOutcome, *, present: bool | None) -> None:  # noqa: ARG002 -- as in Control
        """Raise ServiceError if the previous program could not be started again."""
        running = self._previous.running
        program = running.definition.program
        if running.definition.kind == Kind.MANAGER and running.effective:
            program = running.effective.value("NodeExecutable") or program
        if not os.access(program, os.X_OK):
            raise ServiceError(
                f"the program of {self._start} is missing, so a rollback would be impossible",
                where=program,
                hint="Nothing was stopped. Install it there again",
            )

    def begin(self, result: ServiceOutcome, permitted: Permission) -> None:
        """Start the new service. If that fails, roll back or leave it stopped, and raise ServiceError."""
        if self._is_dry_run:
            return
        before = self.before and replace(self.before, size=None)
        try:
            self.go(result)
            self.install(result, present=True, enabled=self._enabled)
            self.start(result)
            self.verify()
            result.seen = permitted.wait_until_back(self.check_crash_loop, self.measure_work)
        except ServiceError as failure:
            self._roll_back(result, permitted, failure, before)

    def go(self, result: ServiceOutcome) -> None:
        """Make the changes that belong between the stop and the start."""

    def verify(self) -> None:
        """Raise ServiceError if the started service is not the wanted one."""

    def back(self, result: ServiceOutcome) -> None:
        """Undo ``go``."""

    def restore_data(self) -> None:
        """Undo the part of ``go`` that must wait until the previous service is installed again."""

    def stays(self, _permitted: Permission) -> tuple[bool, str]:
        """Tell whether the service must stay stopped in place of a rollback, and what else to tell the operator."""
        return False, ""

    def _roll_back(
        self, result: ServiceOutcome, permitted: Permission, failure: ServiceError, before: NodeAtStop | None
    ) -> t.NoReturn:
        def revive() -> None:
            self.back(result)
            self._previous.install(result, present=True, enabled=self._enabled)
            self.restore_data()
            self._previous.before, self.before = before, None
            self._previous.start(result)
            permitted.wait_until_back(self._previous.check_crash_loop, self._previous.measure_work)

        steps = Rollback(self._definition.name, self._start, self._end, self.stays, lambda: self.stop(result), revive)
        steps.take(permitted, failure, self._notes)


@dataclass(frozen=True)
class Rollback:
    """The rollback from ``end``, which has failed, to ``start``; the same on Linux and Windows.

    ``stays``: as ``Change.stays``. ``revive``: puts back what has run before, starts it, and waits for it.
    """

    name: str
    start: str
    end: str
    stays: t.Callable[[Permission], tuple[bool, str]]
    stop: t.Callable[[], None]
    revive: t.Callable[[], None]

    def take(self, permitted: Permission, failure: EventStoreError, notes: t.Sequence[str] = ()) -> t.NoReturn:
        """Roll back, and raise a ServiceError that says what runs now. ``revive`` can add to the ``notes``."""
        start, end = self.start, self.end
        reason = failure.if_stopped or failure if isinstance(failure, ServiceError) else failure
        where = f"{self.name}, {start} -> {end}"
        if isinstance(failure, OthersAway):
            hint = ". ".join([f"{end} has not failed, and was not rolled back", *notes, failure.hint])
            raise OthersAway(failure.problem, where=where, hint=hint, codes=failure.codes, remedies=failure.remedies)
        stays, more = self.stays(permitted)
        try:
            permitted.keep()
        except ServiceError as refusal:
            raise ServiceError(
                f"{end} failed: {failure.problem}. The rollback was refused: {refusal.problem}",
                where=where,
                hint=". ".join([f"{end} was left running", *notes, "Run it again when the other nodes are in sync"]),
                codes=refusal.codes,
                remedies=[SEE_STATUS],
            ) from failure
        try:
            self.stop()
            if not stays:
                self.revive()
        except OthersAway as absence:
            more += f", but {absence.problem}"
        except (ServiceError, HostError) as error:
            fails = "it does not stop" if stays else f"{start} does not come back"
            raise ServiceError(
                f"{end} failed: {reason}. And {fails}: {error}",
                where=where,
                hint=". ".join([*notes, "No other node was stopped. Bring this one back before anything else is done"]),
            ) from failure
        left = f"It is stopped, with the files of {end}" if stays else f"{start} runs again"
        hint = ". ".join([f"{left}{more}", *notes, "Fix the reason, then run it again"])
        raise ServiceError(f"{end} failed: {reason}", where=where, hint=hint) from failure


class Disk:
    """The files of this machine. A Windows host has a subclass."""

    def read(self, path: PurePath) -> bytes | None:
        """Read a file; None if it does not exist."""
        return Path(path).read_bytes() if Path(path).exists() else None

    def copy(self, source: PurePath, target: PurePath, owner_of: PurePath | None = None) -> None:
        """Copy in one step. Owner and mode are those of ``owner_of``, but never wider than the source's own mode.

        The source may have the file's first secret: then its own group reads it, where others cannot any more.
        """
        own, like = os.stat(source), os.stat(owner_of or source)
        loses_readers = like.st_mode & ~own.st_mode & 0o004
        owner = (like.st_uid, own.st_gid if loses_readers else like.st_gid)
        atomic.write(Path(target), Path(source).read_bytes(), mode=like.st_mode & own.st_mode & 0o7777, owner=owner)

    def move(self, source: PurePath, target: PurePath) -> None:
        atomic.rename(source, target)

    def remove(self, path: PurePath) -> None:
        atomic.remove(path)


@dataclass(frozen=True)
class StagedFiles:
    """The ``files`` of a service that goes from version ``start`` to ``end``."""

    start: str
    end: str
    files: tuple[PurePath, ...]
    disk: Disk = field(default_factory=Disk)

    @property
    def _kept(self) -> str:
        return self.start if self.start != self.end else "before"

    def current(self, path: AnyPath) -> AnyPath:
        """Return the path at which the file of the new version is now."""
        staged = _add_suffix(path, self.end)
        with _translate_os_errors(path):
            return path if self.disk.read(staged) is None else staged

    def forward(self) -> None:
        """Put the files of the new version in their places; those of the old one stay next to them."""
        for path in self.files:
            staged = _add_suffix(path, self.end)
            with _translate_os_errors(path):
                new = self.disk.read(staged)
                if new is None:
                    continue
                old = self.disk.read(path)
                if old is None:
                    self.disk.move(staged, path)
                    continue
                if new != old:  # else what is kept is older
                    self.disk.copy(path, _add_suffix(path, self._kept))
                    self.disk.copy(staged, path, owner_of=path)
                self.disk.remove(staged)

    def back(self) -> None:
        """Put the files of the old version back; those of the new one wait again."""
        for path in self.files:
            kept = _add_suffix(path, self._kept)
            with _translate_os_errors(path):
                if self.disk.read(kept) is not None:
                    self.disk.copy(path, _add_suffix(path, self.end))
                    self.disk.copy(kept, path)
                    self.disk.remove(kept)  # else a later upgrade that leaves this file alone would roll back to it


class Upgrade(Change):
    """The service in another version, with the files of that.

    ``revive``: whether the previous version may run next to others of the new one. Even then it stays stopped if it
    could not follow a leader of the new version, or would lose what that has written.
    """

    def __init__(
        self, running: ServiceProcesses, previous: Control, files: StagedFiles, *, revive: bool, **given: t.Any
    ) -> None:
        super().__init__(running, previous, files.start, files.end, **given)
        self._files, self._may_revive = files, revive
        self._permitted = Permission()

    @functools.cached_property
    def _indexes(self) -> SecondaryIndexes:
        directories = [LinuxDirectory(node.db) for node in self.running.list_planned_nodes() if not node.in_memory]
        return SecondaryIndexes(self._start, self._end, directories, self._notes)

    @functools.cached_property
    def _rebuild(self) -> Rebuild:
        indexes = [node.index for node in self.running.list_planned_nodes() if not node.in_memory]
        return Rebuild(self._start, self._end, indexes)

    def prepare(self, result: ServiceOutcome, *, present: bool | None) -> None:
        if self._may_revive:
            super().prepare(result, present=present)

    def begin(self, result: ServiceOutcome, permitted: Permission) -> None:
        self._permitted = permitted
        super().begin(result, permitted)
        result.warnings += self._notes

    def go(self, _result: ServiceOutcome) -> None:
        self._rebuild.set_aside()
        self._indexes.forward()
        self._files.forward()

    def back(self, _result: ServiceOutcome) -> None:
        self._rebuild.discard_new()
        self._indexes.back()
        self._files.back()

    def restore_data(self) -> None:
        # A start takes the version of the index from the marker, so that goes back before the index does.
        for node in self.running.list_planned_nodes() if may_rebuild(self._start, self._end) else ():
            mark = None if node.in_memory else history_marker.read_mark(node.db)
            if mark and mark.version == self._end:
                history_marker.record(node.config, node.db, mark._replace(version=self._start))
        self._rebuild.put_back()
        self._indexes.put_back()

    def verify(self) -> None:
        """Check that each node answers in the new version: an archive can have another, and a manager answers alone.

        In a full stop nothing else notices it: no other node runs that could miss them. For the same reason, wait here
        until each has opened its database.
        """
        timeout_s = self._cluster.stall_s if self._cluster else self._definition.timeout_s
        for node in self.running.list_planned_nodes():
            seen = activity.wait_while_working(
                functools.partial(self._inspect, node),
                lambda seen: not seen.problem or bool(self.check_crash_loop()),
                timeout_s=timeout_s,
                work=self._watch_work(node),
            ).last
            if seen.problem:
                loops = self.check_crash_loop()  # if none does, one of them may only be slow
                hint = "Read its log" if loops else f"Read its log. {readiness.WAS_SLOW}"
                raise ServiceError(loops or seen.problem, where=self._definition.name, hint=hint)
            if seen.answer["version"]:
                self.refuse_other_version(seen.answer)

    def _inspect(self, node: Place) -> readiness.Readiness:
        self._permitted.renew()
        seen = self.running.inspect(node.effective)
        return replace(seen, problem=seen.problem or readiness.explain_opening(seen.answer))

    def _watch_work(self, node: Place) -> t.Callable[[], float]:
        """Return the measure of one node's work, apart from the other nodes of its manager."""
        if len(self.running.node_commands) <= 1:
            return self.measure_work
        return activity.Work(lambda: activity.measure(process_tree.find_with_config([node.config]))).count_steps

    def stays(self, permitted: Permission) -> tuple[bool, str]:
        return stays_stopped(self._start, self._end, permitted, revive=self._may_revive, peers=self._cluster)


def stays_stopped(
    start: str, end: str, permitted: Permission, *, revive: bool, peers: ClusterClient | None
) -> tuple[bool, str]:
    """Tell whether a node that failed in ``end`` must not run ``start`` again, and what to tell the operator."""
    lost = server_traits.describe_rollback_loss(start, end)
    if not revive or (not lost and server_traits.can_replicate(end, start)):
        return not revive, ""
    leader = permitted.find_leader_version() or _ask_leader_version(peers)
    if not server_traits.can_replicate(leader, start):
        return True, f", because a node of {end} is the leader, and cannot replicate to {start}"
    if not lost:
        return False, ""
    if not leader:  # or none that can be asked
        return False, f". If a leader of {end} has written, then on {start} {lost}"
    if is_release(leader, end):
        return True, f", because a leader of {end} has written, and on {start} {lost}"
    return False, ""


def _ask_leader_version(peers: ClusterClient | None) -> str:
    """Ask for a node that was stopped already, as in a second attempt, and so has needed no permission."""
    if not peers or peers.override or not peers.targets:  # after a forced stop, the quorum may depend on this node
        return ""
    cluster = peers.sweep()
    return cluster.master.version if cluster.master and cluster.has_quorum and not cluster.single else ""


def _add_suffix(path: AnyPath, version: str) -> AnyPath:
    return path.with_name(f"{path.name}.{version}")


@contextlib.contextmanager
def _translate_os_errors(path: PurePath) -> t.Iterator[None]:
    try:
        yield
    except OSError as error:
        raise ServiceError(f"cannot be replaced: {error.strerror}", where=str(path), hint="Run as root") from error
