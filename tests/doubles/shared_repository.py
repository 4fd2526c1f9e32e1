# SPDX-License-Identifier: GPL-3.0-or-later
"""Single nodes that share one repository and one clock. They store their logs with the product's own code."""

from __future__ import annotations

import contextlib
import errno
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    emptiness,
    history_marker,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_second
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    node_upload,
    settings,
    standing,
    storage,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.doubles import directory_rclone, logs
from tests.doubles.calls import call_here


class Bucket:
    """The repository. ``archived``: the files that are listed as in Glacier, and unreadable unless ``is_retrieved``."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.root, self.settings = folder, folder / "bucket/orders", str(folder / "repository.json")
        self.now, self.is_continuous, self.is_retrieved = logs.NOON, True, False
        self.archived: set[str] = set()
        self.requests: list[tuple[str, str]] = []

    def serve(self, kind: str, path: str) -> None:
        self.requests.append((kind, path))
        if kind == "get" and path in self.archived and not self.is_retrieved:
            raise OSError(errno.EIO, "Object in GLACIER")

    def open(self) -> storage.Repository:
        return node_upload.open_stored(self.settings, "orders")

    def wait(self, seconds: int) -> None:
        self.now += seconds * logs.SECOND

    def tell_time(self, separators: str = "") -> str:
        """Return a time that lies between the records so far and the next, without these separators."""
        self.wait(2)
        return "".join(each for each in format_second(self.now - logs.SECOND) if each not in separators)

    def make_directory(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.folder))

    def deploy(self, host: str) -> Site:
        site = Site(self, host, logs.Writer(self.make_directory(), chunk_size=4096), "original")
        site.elect()
        return site

    def list_files(self) -> list[Path]:
        return sorted(path for path in self.root.rglob("*") if path.is_file())

    def ask(self, function: str, **given: t.Any) -> t.Any:
        """Call a function of ``stored_task`` as the controller does. A record is returned as a dictionary."""
        access = stored_task.Access("orders", self.settings, "orders")
        if function == "describe_stored":
            return call_here(stored_task.describe_stored, access, given["backup"])
        if function == "find_stored_point":
            return call_here(stored_task.find_stored_point, access, **given).at._asdict()
        if function == "check_protection":
            found = call_here(stored_task.check_protection, access, **given)
            return {**found._asdict(), "problem": found.problem and found.problem.facts()}
        return call_here(getattr(stored_task, function), access._replace(**given))

    def restore(self, name: str) -> list[str]:
        """Download a log, and return the stream of each of its events."""
        backups = store.Store(str(self.make_directory()), "orders")
        stored_task.receive(backups, name, self.settings, "")
        return [event.stream.decode() for event in Log(backups.path / name / "db").read_events()]

    def restore_latest(self) -> list[str]:
        found = self.ask("list_stored")
        assert (found["error"], found["doubt"]) == (None, None)
        return self.restore(found["latest"])


class Site:
    """A cluster of one node. ``requests``: how often its continuous backup has started the backup job."""

    def __init__(self, bucket: Bucket, host: str, writer: logs.Writer, history: str) -> None:
        self.bucket, self.node, self.writer, self.db = bucket, f"{host}/database", writer, writer.directory
        self.requests, self.history = 0, history
        (self.db / "index").mkdir(exist_ok=True)
        history_marker.record("", str(self.db), history_marker.make_mark(history, "26.1.0"))

    @contextlib.contextmanager
    def _writing(self) -> t.Iterator[logs.Writer]:
        self.writer.time = self.bucket.now
        yield self.writer
        self.writer.close()
        self.bucket.now = self.writer.time

    def elect(self) -> None:
        with self._writing() as writer:
            writer.elect()

    def write(self, *streams: str) -> None:
        with self._writing() as writer:
            for stream in streams:
                writer.write(stream.encode(), data=b"." * 850)

    def copy(self, host: str, history: str = "backup@{time}", *, starts: bool = True) -> Site:
        """Return a cluster that was restored from this one's present state."""
        name = history.format(time=self.bucket.tell_time("-:"), fork=self.writer.position)
        other = Site(self.bucket, host, self.writer.fork(self.bucket.make_directory() / "db"), name)
        if starts:
            other.elect()
        return other

    def back_up(self, *, is_scheduled: bool = False) -> list[str]:
        """Upload a backup, and return the warnings."""
        new = backup_manifest.Backup("orders", self.node, "26.1.0", self.bucket.tell_time("-:"), history=self.history)
        new.is_empty = emptiness.is_empty(self.db)
        local = store.Store(str(self.bucket.make_directory()), "orders")
        local.create()
        node_copy.fill(local, new, str(self.db), str(self.db / "index"), None, lambda: None)
        return node_upload.upload_local(self.bucket.settings, new.path, str(self.db), is_scheduled=is_scheduled)

    def make_uploader(self) -> continuous.Uploader:
        def start_backup() -> None:
            self.requests += 1

        role = continuous.Role(is_leader=True, term=continuous.Term("", ""), last_commit=None)
        return continuous.Uploader(self.db, lambda: role, self.bucket.open, start_backup, node=self.node)

    def upload(self) -> continuous.Outcome:
        """Start the continuous backup, and let it do one round."""
        outcome = self.make_uploader().run_round()
        assert outcome
        return outcome

    def store(self, *streams: str) -> None:
        """Write events, and store them as segments, or without continuous backup as a backup."""
        self.write(*streams)
        if self.bucket.is_continuous:
            self.upload()
        else:
            self.back_up()

    def claim(self, *, check: bool = False) -> list[str]:
        return standing.claim_repository(self.bucket.open(), self.db, check=check)

    def check(self) -> t.Any:
        """Return what playbook status learns from the repository."""
        return self.bucket.ask("check_protection", data=str(self.db))


def list_names(problem: t.Any) -> list[str]:
    """Return the backup_name in each remedy of a problem."""
    return [remedy["commands"][0]["variables"]["backup_name"] for remedy in problem["remedies"]]


@pytest.fixture
def bucket(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Bucket]:
    found = Bucket(tmp_path)
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr("os.fsync", lambda _descriptor: None)
    with directory_rclone.install(found.serve, found.archived):
        place = settings.Settings(str(found.root.parent))
        storage.open_repository(place, "orders", creates=True)
        Path(found.settings).write_text(place.to_text())
        yield found
