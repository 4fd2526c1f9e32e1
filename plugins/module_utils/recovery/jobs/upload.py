# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends the backups of a machine to the repository and with the operator's command, until none waits."""

from __future__ import annotations

import contextlib
import time
import typing as t
from pathlib import Path

from ...common import explanations
from ...common.errors import CorruptionError, FormatError, Playbook, Remedy, ServiceError
from ...common.sentences import join_names
from ...database import backup_manifest
from ...database.move_aside import LAST_SENT
from ...host.files import state_files
from ..backup import commands, mounts, node_copy, store
from ..repository import node_upload
from ..repository.standing import ForeignRepository
from .results import is_of_database

if t.TYPE_CHECKING:
    from .settings import JobSettings

_NAME_BYTES = 256
_ALREADY_SENT = "already sent"


class Outbox:
    """The backups that were made of the nodes of one machine. ``settings``: those of its jobs."""

    def __init__(self, settings: JobSettings) -> None:
        self._settings = settings
        self._backups = store.Store(settings["path"], settings["cluster"]["name"])
        self._data = settings["nodes"][0]["data"]

    def list_waiting(self) -> list[store.ListedBackup]:
        """Return the backups to send, the oldest first: those that a timer has made and the newest, then imports."""
        return [entry for entry, reason in self._judge_backups() if not reason]

    def _judge_backups(self) -> t.Iterator[tuple[store.ListedBackup, str]]:
        """Yield each imported or own backup of this host with the reason not to send it, which is empty if it waits."""
        nodes = {node["name"] for node in self._settings["nodes"]}
        listed = self._backups.all()
        own = [entry for entry in listed if entry.node in nodes]
        for entry in (*own, *(entry for entry in listed if entry.is_imported)):
            if self._backups.noted(entry.name, store.SENT):
                yield entry, _ALREADY_SENT
            elif not (entry.is_imported or entry is own[-1] or self._backups.noted(entry.name, store.DUE)):
                yield entry, "not made by a timer, and not the newest backup"
            elif self._backups.damaged_files(entry.name):
                yield entry, "marked as corrupt"
            elif entry.name == self._read_last_sent():  # release 2.0 has noted only the last one
                yield entry, _ALREADY_SENT
            else:
                yield entry, ""

    def _explain_passed_over(self) -> None:
        """Say in the journal which backups are not sent, in one line for each reason."""
        names_by_reason: dict[str, list[str]] = {}
        for entry, reason in self._judge_backups():
            if reason:
                names_by_reason.setdefault(reason, []).append(entry.name)
        for reason, names in names_by_reason.items():
            explanations.explain(f"not sending {join_names(reversed(names))}: {reason}")

    def _read_last_sent(self) -> str:
        """Return the name of the backup that was sent last from this machine; empty if there is none."""
        stored = state_files.read(Path(state_files.locate_notes(self._data), LAST_SENT), _NAME_BYTES)
        return stored.content.decode("utf-8", "replace").strip() if stored else ""

    def send(self, show: t.Callable[[str], object]) -> str:
        """Send all waiting backups, also those that are made meanwhile, and return a summary for the journal.

        ``show`` gets the output of the operator's command.
        """
        mounts.require_mounted(str(self._backups.path), self._data)
        self._explain_passed_over()
        done, left = [], set[str]()
        while waiting := [entry for entry in self.list_waiting() if entry.name not in left]:
            began, entry = time.monotonic(), waiting[0]
            try:
                self._send_backup(entry, show)
            except ForeignRepository:
                if is_of_database(entry.database, self._data):
                    raise
                # A restore has replaced that database since. Its backup must not hold up the later ones.
                self._backups.forget(entry.name, store.DUE)
                left.add(entry.name)
                done.append(f"{entry.name} not sent: neither the node nor the repository has its database")
            else:
                done.append(f"{entry.name} sent in {time.monotonic() - began:.0f} s")
        self._require_intact_newest()
        return "; ".join(done) or "no backup waits to be sent"

    def _require_intact_newest(self) -> None:
        """Raise CorruptionError while this host's newest backup is corrupt and unsent, so that the alarm lasts."""
        nodes = {node["name"] for node in self._settings["nodes"]}
        for entry in [entry for entry in self._backups.all() if entry.node in nodes][-1:]:
            is_sent = self._backups.noted(entry.name, store.SENT) or entry.name == self._read_last_sent()
            if not is_sent and self._backups.damaged_files(entry.name):
                backup = Playbook("backup", limit=[entry.node.partition("/")[0]])
                raise CorruptionError(
                    "not sent: the newest backup of this host is marked as corrupt",
                    where=entry.name,
                    remedies=[Remedy("To make a new one", backup)],
                )

    def _send_backup(self, entry: store.ListedBackup, show: t.Callable[[str], object]) -> None:
        """Upload one backup to the repository, run eventstore_backup_send for it, and record it as sent.

        An incomplete backup is marked as failed instead, with CorruptionError. If either fails, the backup goes on
        waiting.
        """
        with store.keep_in_use(entry.path):
            try:
                node_copy.require_whole(backup_manifest.load(entry.path))
            except (FormatError, ServiceError) as error:
                self._backups.note_failure(entry.name, [backup_manifest.MANIFEST])
                raise CorruptionError(
                    f"not sent: {error.problem}", where=entry.name, hint="Make a new backup"
                ) from None
            self._backups.note(entry.name, store.DUE)  # it goes on waiting when it is no longer the newest
            if self._settings.get("repository"):
                for warning in node_upload.upload_local(
                    self._settings["repository"], entry.path, self._data, is_scheduled=True
                ):
                    show(warning)
            if self._settings["send"]:
                self._run_command(self._settings["send"], entry, show)
            self._backups.note(entry.name, store.SENT)
            self._backups.forget(entry.name, store.DUE)
        if not entry.is_imported and is_of_database(entry.database, self._data):
            with contextlib.suppress(OSError):  # a full data disk must not keep the other backups here
                state_files.write_job_note(Path(self._data), LAST_SENT, f"{entry.name}\n", time.time())

    def _run_command(self, command: str, entry: store.ListedBackup, show: t.Callable[[str], object]) -> None:
        """Run eventstore_backup_send for one backup; raise ServiceError if it fails."""
        variables = {"BACKUP": str(entry.path), "NAME": entry.name, "LAST": self._read_last_sent()}
        outcome = commands.run(command, variables, show)
        if outcome.code:
            steps = commands.advise_on_steps(command)
            raise ServiceError(
                f"eventstore_backup_send exited with {outcome.code}: {outcome.last_line}",
                where=entry.name,
                hint=f"The backup is still on this host, and the command will be run again{steps}",
            )
