# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries a whole backup between the controller and the host of a task, and gives it to a node there."""

from __future__ import annotations

import contextlib
import sys
import typing as t
from pathlib import Path

from ...module_utils.common.errors import EventStoreError
from ...module_utils.database import backup_manifest
from ...module_utils.recovery.restore.steps import node_restore
from ...module_utils.recovery.restore.steps.node_restore import Look, Order, RestoreOutcome
from ..common.action import TaskFailure
from ..common.terminal import show
from ..recovery import transfer

if t.TYPE_CHECKING:
    from ...module_utils.recovery.restore.choice.sources import LogQuery
    from ..common.step import Task


class Copies:
    """The backups of a host, by default of a Linux one. ``directory``: that of the controller, as an absolute path.

    An order names the backup, its cluster, and the data whose owner its files get.
    """

    def __init__(self, task: Task, directory: str) -> None:
        self._task, self._directory = task, directory

    def fetch(self, order: Order) -> bool:
        """Copy the backup to the controller, unless it is there. Tell whether it was missing."""
        is_missing = not self._is_here(order)
        if is_missing and not self._task.is_dry_run:
            with _report_failure():
                self._fetch(order)
        return is_missing

    def send(self, order: Order) -> bool:
        """Copy the backup to the host if only the controller has it. Return False if a dry run has left that out."""
        with _report_failure():
            if not self._is_here(order) or self._has(order):
                return True
            if self._task.is_dry_run:
                backup_manifest.load(self._locate_here(order))
                return False
            self._send(order)
        show(f"{order.name}: got backup {order.backup} from {self._locate_here(order)} of the controller")
        return True

    def receive(self, order: Order, origin: str, path: str) -> bool:
        """Stream the backup from ``path`` of another host, through the controller's memory.

        Tell whether this host has it now. That needs OpenSSH to both.
        """
        if self._has(order):
            return True
        source = None if self._task.is_dry_run else transfer.reach(self._task, origin)
        if source is not None:
            with _report_failure():
                self._copy_from(source, path, order)
        return source is not None

    def put(self, order: Order, *, only_copies: bool = False) -> RestoreOutcome:
        """Do as ``node_restore.put_backup``. The backup comes from the controller if the host lacks it."""
        return self._put(order, only_copies=only_copies) if self.send(order) else RestoreOutcome(is_changed=True)

    def _locate_here(self, order: Order) -> Path:
        return Path(self._directory, order.cluster["name"], order.backup)

    def _is_here(self, order: Order) -> bool:
        return (self._locate_here(order) / backup_manifest.MANIFEST).exists()

    def _has(self, order: Order) -> bool:
        return transfer.Machine(self._task).has(f"{_locate_there(order)}/{order.backup}")

    def _fetch(self, order: Order) -> None:
        host, there = transfer.Machine(self._task), f"{_locate_there(order)}/{order.backup}"
        transfer.fetch(host, there, self._directory, sys.maxsize, subject=self._task.host)

    def _send(self, order: Order) -> None:
        self._copy_from(transfer.Controller(), str(self._locate_here(order)), order)

    def _copy_from(self, source: transfer.Source, path: str, order: Order) -> None:
        transfer.Machine(self._task).receive(source, path, _locate_there(order), order.data, order.index or None)

    def _put(self, order: Order, *, only_copies: bool) -> RestoreOutcome:
        return self._task.call(node_restore.restore_backup, order, only_copies=only_copies, check=self._task.is_dry_run)


class WindowsCopies(Copies):
    """The same for a Windows host, and ``windows_steps.WindowsFiles``. Only such a host loads the code for that."""

    def look(self, query: LogQuery, orders: t.Sequence[Order]) -> Look:
        from ..windows import restore

        with self._task.open_windows() as host:
            return restore.look(host, query, orders)

    def confirm(self, order: Order) -> None:
        from ..windows import restore

        with self._task.open_windows() as host:
            restore.confirm(host, order)

    def finish(self, order: Order) -> bool:
        from ..windows import restore

        with self._task.open_windows() as host:
            return restore.finish(host, order)

    def receive(self, order: Order, origin: str, path: str) -> bool:  # noqa: ARG002 -- there is no stream
        return False

    def _has(self, order: Order) -> bool:
        from ..windows import backups

        with self._task.open_windows() as host:
            return backups.has_backup(host, backups.locate_backups(order.path), order.cluster["name"], order.backup)

    def _fetch(self, order: Order) -> None:
        from ..windows import backups

        there = "\\".join([backups.locate_backups(order.path), order.cluster["name"], order.backup])
        with self._task.open_windows() as host:
            backups.fetch_backup(host, there, self._directory, sys.maxsize)

    def _send(self, order: Order) -> None:
        from ..windows import backups

        path, owner = backups.locate_backups(order.path), (order.data, order.index or None)
        with self._task.open_windows() as host:
            backups.send_backup(host, self._locate_here(order), path, order.cluster["name"], owner)

    def _put(self, order: Order, *, only_copies: bool) -> RestoreOutcome:
        from ..windows import restore

        with self._task.open_windows() as host:
            return restore.restore_backup(host, order, only_copies=only_copies)


def open_copies(task: Task, directory: str) -> Copies:
    return (WindowsCopies if task.is_on_windows else Copies)(task, directory)


def _locate_there(order: Order) -> str:
    return f"{order.path}/{order.cluster['name']}"


@contextlib.contextmanager
def _report_failure() -> t.Iterator[None]:
    try:
        yield
    except (EventStoreError, OSError) as error:
        raise TaskFailure(f"Nothing was restored. The backup was not copied: {error}") from None
