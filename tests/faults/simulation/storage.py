# SPDX-License-Identifier: GPL-3.0-or-later
"""The storage of the backup repository: its faults, what the product has promised of it, and a reader of its own."""

from __future__ import annotations

import contextlib
import errno
import hashlib
import json
import os
import tempfile
import typing as t
from pathlib import Path

from tests.faults.simulation import oracle
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.machines import Machines
from tests.faults.simulation.reader import require

DAY_S = 86400
KEEP_DAYS = 1


class StoredBackup(t.NamedTuple):
    """``time``: the true one, whatever the clock of its host said."""

    state: State
    time: int


class Storage:
    """A directory that all hosts share. ``backups``: those that it has, by name, in the order of their arrival.

    ``promised``: the last state that the product has called stored, and when. ``restorable``: the moments that a
    backup and segments without a gap are known to reach. ``last_round``: the last upload of the log, if that succeeded.
    ``unsaved``: the states that may have no copy after the loss of every host, a failover or restore_discard.
    ``has_gap``: the service has reported that a restore would not get its segments, and not that this is over.
    ``has_news``: it has lost files, or another cluster has written, and the service has had no time to notice.
    """

    def __init__(self, location: str, cluster: str, machines: Machines) -> None:
        self.location, self.root = location, Path(location, cluster)
        self.backups: dict[str, StoredBackup] = {}
        self.promised: Moment | None = None
        self.last_round: Moment | None = None
        self.restorable: list[Moment] = []
        self.unsaved: set[State] = set()
        self.has_gap = self.has_failed = False
        self.refuses_writes = self.has_lost_files = self.has_news = False
        self.archived: set[str] = set()
        self.before_next_segment: t.Callable[[], None] | None = None
        self.request_s, self._machines = 0, machines
        self._requests_left: int | None = None
        self._interruption: t.Callable[[], None] = lambda: None

    def interrupt_after(self, requests: int | None, happen: t.Callable[[], None] = lambda: None) -> None:
        """Let something happen once, between two requests. None cancels it, and ends an outage."""
        self._requests_left, self._interruption, self.has_failed = requests, happen, False

    def fail_after(self, requests: int) -> None:
        """Begin an outage after so many requests."""

        def fail() -> None:
            self._requests_left, self.has_failed = 0, True
            raise OSError(errno.EHOSTUNREACH, os.strerror(errno.EHOSTUNREACH))

        self.interrupt_after(requests, fail)

    @contextlib.contextmanager
    def read_only(self) -> t.Iterator[None]:
        before, self.refuses_writes = self.refuses_writes, True
        yield
        self.refuses_writes = before

    def count_request(self, kind: str, path: str) -> None:
        """Take the time of a request, and raise OSError if it fails."""
        self._machines.now += self.request_s
        if self.refuses_writes and kind in ("put", "delete"):
            raise OSError(errno.EACCES, "AccessDenied")
        if kind == "get" and path in self.archived:
            raise OSError(errno.EIO, "Object in GLACIER, restore first")
        if kind == "put" and "/segments/" in path and (happen := self.before_next_segment):
            self.before_next_segment = None
            happen()
        if self._requests_left:
            self._requests_left -= 1
        elif self._requests_left == 0:
            self._requests_left = None
            self._interruption()

    def read_manifests(self) -> dict[str, list[str]]:
        """Return the lines of each manifest that is complete, without the last."""
        found = {}
        for path in sorted(self.root.glob("backups/*")):
            body, _end, digest = path.read_text().rpartition("end ")
            if hashlib.sha256(body.encode()).hexdigest() == digest.strip() and str(path) not in self.archived:
                found[path.name] = body.splitlines()
        return found

    def count_torn_manifests(self) -> int:
        return len(list(self.root.glob("backups/*"))) - len(self.read_manifests())

    def read_contents(self) -> dict[str, bytes]:
        """Return the stored contents by their true SHA-256."""
        contents = (path.read_bytes() for path in self.root.glob("objects/*"))
        return {hashlib.sha256(content).hexdigest(): content for content in contents}

    def read_published(self) -> bytes:
        """Return the bytes of all segments, and of all files that a manifest names, one after the other."""
        named = {line[:64] for lines in self.read_manifests().values() for line in lines[1:]}
        files = [content for digest, content in self.read_contents().items() if digest in named]
        return b"".join([*files, *(path.read_bytes() for path in self.root.glob("segments/**/*") if path.is_file())])

    def check_complete(self) -> None:
        """Require that each manifest has all its files."""
        contents = self.read_contents()
        for name, lines in self.read_manifests().items():
            for digest, *_numbers, path in map(str.split, lines[1:]):
                require(digest in contents, f"the repository lacks {path} of {name}")

    def check_backup(self, name: str, scratch: str) -> None:
        """Put a backup together as the guide does with a shell, and compare it with its state."""
        contents = self.read_contents()
        with tempfile.TemporaryDirectory(dir=scratch) as directory:
            for part in ("db", "index"):
                os.mkdir(f"{directory}/{part}")
            for digest, size, *_rest, path in map(str.split, self.read_manifests()[name][1:]):
                Path(directory, path).write_bytes(contents[digest].ljust(int(size), b"\0"))
            oracle.check_directory(f"{directory}/db", self.backups[name].state, f"{directory}/index")


def read_position(manifest: t.Sequence[str]) -> int:
    return int(json.loads(manifest[0])["position"])
