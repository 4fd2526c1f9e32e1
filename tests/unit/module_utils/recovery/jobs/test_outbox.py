# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup counts as sent, which lets it be deleted here, only when every destination has it."""

from __future__ import annotations

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import upload


class Host:
    """Has made-up backups with real notes. ``fails``: the destination that is down, or the backup that lacks a file."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.fails, self.backups = folder, "", store.Store(str(folder), "orders")
        self.listed: list[SimpleNamespace] = []
        self.sent: list[str] = []
        self.journal: list[str] = []
        monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
        monkeypatch.setattr(store.Store, "all", lambda _store: self.listed)
        monkeypatch.setattr(upload, "is_of_database", lambda database, _data: database == "own")
        monkeypatch.setattr(upload.backup_manifest, "load", lambda path: path.name)
        monkeypatch.setattr(upload.node_copy, "require_whole", self._require)
        monkeypatch.setattr(upload.mounts, "require_mounted", lambda *_paths: self._require("disk"))
        monkeypatch.setattr(upload.node_upload, "upload_local", self._upload)
        monkeypatch.setattr(upload.commands, "run", self._run)

    def _require(self, name: str) -> None:
        if name == self.fails:
            raise ServiceError(f"{name} fails")

    def _upload(self, _settings: str, path: Path, _data: str, *, is_scheduled: bool) -> list[str]:
        if is_scheduled and path.name == "foreign":
            raise upload.ForeignRepository("another database")
        self._require("repository")
        assert path.name not in self.sent
        self.sent.append(path.name)
        return ["a warning"]

    def _run(self, command: str, variables: dict[str, str], _show: object) -> SimpleNamespace:
        assert len(self.sent) < 10
        self.sent.append(f"{command} {variables['NAME']} after {variables['LAST']}")
        return SimpleNamespace(code=int(self.fails == "command"), last_line="command fails")

    def add(self, name: str, *notes: str, **fields: object) -> None:
        path = self.backups.path / name
        path.mkdir(parents=True)
        (path / "backup.json").touch()
        fields = {"node": "es1", "is_imported": False, "database": "own", **fields}
        self.listed.append(SimpleNamespace(name=name, path=path, **fields))
        for note in notes:
            self.backups.note(name, note)

    def send(self, **settings: object) -> str:
        place = {
            "path": str(self.folder),
            "cluster": {"name": "orders"},
            "nodes": [{"name": "es1", "data": str(self.folder)}],
        }
        with explanations.report_to(self.journal.append):
            return upload.Outbox({**place, "repository": "file", "send": None, **settings}).send(self.journal.append)

    def list_notes(self) -> list[str]:
        return sorted(path.name for path in self.backups.path.glob(".notes/*"))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def test_the_backups_of_timers_are_sent_then_the_newest_and_then_imports(host: Host) -> None:
    host.add("import", node="old", is_imported=True)
    host.add("manual")
    host.add("sent", store.DUE, store.SENT)
    host.add("nightly", store.DUE)
    host.add("newest")
    host.add("foreign", store.DUE, node="es2")
    assert host.send().startswith("nightly sent in")
    assert host.sent == ["nightly", "newest", "import"]
    assert [line.partition(":")[0] for line in host.journal[:3]] == [
        "not sending manual",
        "not sending sent",
        "a warning",
    ]
    assert (host.folder / "last-sent").read_text() == "newest\n"
    assert host.send() == "no backup waits to be sent"


@pytest.mark.parametrize(("fails", "notes"), [("disk", []), ("repository", ["a.due"]), ("command", ["a.due"])])
def test_a_backup_waits_until_all_destinations_have_it(host: Host, fails: str, notes: list[str]) -> None:
    host.add("a")
    host.fails = fails
    with pytest.raises(ServiceError, match=f"{fails} fails"):
        host.send(send="copy")
    assert (host.list_notes(), (host.folder / "last-sent").exists()) == (notes, False)
    host.fails, host.sent = "", []
    host.send(send="copy")
    assert (host.list_notes(), host.sent) == (["a.sent"], ["a", "copy a after "])


def test_an_incomplete_backup_is_reported_once_and_never_sent(host: Host) -> None:
    host.add("a")
    host.fails = "a"
    with pytest.raises(CorruptionError):
        host.send()
    host.send()
    assert (host.list_notes(), host.sent) == (["a.failed"], [])


def test_the_last_backup_that_release_2_0_has_sent_is_not_sent_again(host: Host) -> None:
    (host.folder / "last-sent").write_text("a\n")
    host.add("a", store.DUE)
    host.add("b", database="another")
    host.send(send="copy", repository=None)
    assert (host.sent, (host.folder / "last-sent").read_text()) == (["copy b after a"], "a\n")


def test_a_backup_that_the_repository_refuses_holds_up_others_only_while_the_node_has_its_database(host: Host) -> None:
    host.add("foreign", store.DUE)
    host.add("restored", store.DUE)
    with pytest.raises(upload.ForeignRepository):
        host.send()
    host.listed[0].database = "replaced"
    assert ("foreign not sent" in host.send(), host.sent) == (True, ["restored"])
    assert host.send() == "no backup waits to be sent"
