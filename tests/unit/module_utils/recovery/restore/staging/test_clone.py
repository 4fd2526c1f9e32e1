# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy that a clone makes: the original stays as it is, and none of its passwords works. No server is started."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import access as cluster_access
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    FormatError,
    GossipError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import exchange
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import NODE_MODE
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import clone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from tests.doubles import corruption
from tests.doubles.database import TABLE, Database, back_up, sign

FIRST, LAST = "chunk-000000.000000", "chunk-000001.000000"
USERS = [Wanted("app", "own"), Wanted("ops"), Wanted("former", state="absent")]
ACCESS = clone.Access(Wanted("admin", "new"), "old", USERS, None, "stage1")


def add_index(db: Path, tables: t.Sequence[str] = (TABLE,)) -> None:
    """Give a log an index that goes up to position 100."""
    (db / "index").mkdir(exist_ok=True)
    lines = "\n1\n100/100\n"
    for number, table in enumerate(tables):
        (db / "index" / table).write_bytes(sign(os.urandom(484)))
        lines += f"0,{number},{table}\n"
    (db / "index/indexmap").write_text(sign(lines.encode())[-16:].hex().upper() + lines)


def read_files(directory: Path) -> dict[str, bytes]:
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class Host:
    """A host of the clone. Its trial node appends five bytes to a log that ends at 1500, and then calls ``leave``."""

    def __init__(self, folder: Path) -> None:
        self.original, self.db = Database(folder / "original"), folder / "data"
        self.original.write(1500)
        add_index(self.original.path)
        self.db.mkdir()
        self.software = trial_start.Software("", "26.1.0", {"Db": str(self.db)})
        self.backups = store.Store(str(folder / "backups"), "staging")
        self.leave: t.Callable[[Path], object] = lambda db: (db / "ballot.chk").write_text("not a position")

    @contextlib.contextmanager
    def run_as_leader(self, scratch: Path, *more: object) -> t.Iterator[None]:
        assert scratch.parent.stat().st_mode & 0o001, "the account of the node cannot reach its files"
        self.server_name, self.index = more[-1], sorted(os.listdir(scratch / "index"))
        with (scratch / "db" / LAST).open("r+b") as chunk:
            os.pwrite(chunk.fileno(), b"users", 628)
        corruption.shift(scratch / "db/writer.chk", 5)
        yield
        self.leave(scratch / "db")

    def back_up(self) -> Backup:
        return back_up(self.original.path, self.backups.path.parent, "1")

    def stage(self, purpose: str = "1-es1") -> exchange.Exchange:
        index = Path(self.software.options.get("Index", self.db / "index"))
        found = exchange.begin({"db": self.db, "index": index}, purpose)
        for part, pattern in (("db", "chunk-*"), ("index", "index/*")):
            for path in self.original.path.glob(pattern):
                shutil.copy(path, found.staging[part])
        return found

    def finish_draft(self, access: clone.Access | None = None) -> Blueprint:
        draft = Blueprint("1-es1", "orders", "26.0.0", "one", {"writer.chk": 1500, "epoch.chk": 0}, is_draft=True)
        return clone.make_from_draft(draft.pack(), "staging", self.software, access, 1)[0]


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    found = Host(tmp_path)
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(trial_start, "run_as_leader", found.run_as_leader)
    monkeypatch.setattr(clone, "replace_users", lambda _node, access: [f"{access.admin.name}: password"])
    return found


def test_the_copy_has_the_new_users_and_the_backup_stays_as_it_was(host: Host) -> None:
    source = host.back_up()
    (source.path / "index" / TABLE).unlink()  # which the node rebuilds
    before = read_files(source.path)
    made, changes = clone.make(source, host.backups, host.software, ACCESS, 1)
    assert (changes, host.server_name, made.cluster, made.position) == (["admin: password"], "stage1", "staging", 1505)
    assert (made.path / "db" / LAST).read_bytes()[628:633] == b"users"
    assert (read_files(source.path), read_files(host.db)) == (before, {})


@pytest.mark.parametrize(
    ("must_stay_closed", "answer", "is_refused"),
    [(True, 200, True), (True, 503, True), (True, 401, False), (True, 404, False), (False, 200, False)],
)
def test_a_closed_cluster_gets_no_copy_that_shows_events_to_strangers(
    host: Host, monkeypatch: pytest.MonkeyPatch, must_stay_closed: bool, answer: int, is_refused: bool
) -> None:
    monkeypatch.setattr(cluster_access, "_ask_for_links", mock.Mock(return_value=answer))
    source, access = host.back_up(), ACCESS._replace(must_stay_closed=must_stay_closed)
    with pytest.raises(ServiceError, match="accept_open_projections") if is_refused else contextlib.nullcontext():
        clone.make(source, host.backups, host.software, access, 1)
    assert len(host.backups.all()) == (0 if is_refused else 1)


def test_a_draft_with_open_projections_stays_until_they_are_accepted(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster_access, "_ask_for_links", mock.Mock(return_value=200))
    host.stage()
    before = read_files(host.db)
    with pytest.raises(ServiceError) as refusal:
        host.finish_draft(ACCESS._replace(must_stay_closed=True))
    assert (refusal.value.codes, read_files(host.db)) == (("open-projections",), before)
    assert not host.finish_draft(ACCESS).is_draft


def test_leftovers_are_deleted_before_the_space_is_checked(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    source = host.back_up()
    for name in (".proof", ".unfinished-1-clone"):
        (host.backups.path / name).mkdir(parents=True)

    def refuse(_directory: Path, needed: int) -> None:
        assert (os.listdir(host.backups.path), needed) == ([], source.size)
        raise node_copy.NoSpace("full")

    monkeypatch.setattr(node_copy, "require_space", refuse)
    with pytest.raises(node_copy.NoSpace):
        clone.make(source, host.backups, host.software, ACCESS, 1)


def test_a_damaged_backup_or_an_undeployed_host_gets_no_copy(host: Host) -> None:
    source = host.back_up()
    faults = {
        "is corrupt": lambda: corruption.flip(source.path / "db" / LAST, 300),
        "is incomplete": (source.path / "db/chunk-000007.000000").touch,
        "no such directory": host.db.rmdir,
    }
    for reason, cause in faults.items():
        cause()
        with pytest.raises(ServiceError, match=reason):
            clone.make(source, host.backups, host.software, ACCESS, 1)
    assert not host.backups.all()


def test_a_draft_gets_the_new_end_of_the_log_and_a_new_name(host: Host, tmp_path: Path) -> None:
    host.software = host.software._replace(options={"Db": str(host.db), "Index": str(tmp_path / "index")})
    found = host.stage()
    (found.staging["index"] / ".download").mkdir()
    (host.db / ".restore-clone").mkdir(0o700)
    (host.db / ".restore-clone/clone").mkdir()  # of a killed run
    (host.db / LAST).write_text("live")
    made = host.finish_draft()
    assert (made.is_draft, made.draft, made.cluster, made.indexed) == (False, "1-es1", "staging", 100)
    assert made.checkpoints == {"writer.chk": 1505, "epoch.chk": 0}
    final = {f"db/{FIRST}": True, f"db/{LAST}": False, f"index/{TABLE}": True, "index/indexmap": False}
    assert {key: piece.is_final for key, piece in made.pieces.items()} == final
    assert (found.staging["db"] / LAST).read_bytes()[: made.pieces[f"db/{LAST}"].used].endswith(b"users")
    assert (found.staging["db"] / FIRST).stat().st_mode & 0o777 == NODE_MODE
    assert (found.journal.purpose, found.is_sealed) == (made.name, False)
    assert sorted(os.listdir(host.db)) == [found.staging["db"].name, LAST]
    assert (host.db / LAST).read_text() == "live"


@pytest.mark.parametrize("lost", ["indexmap", TABLE, TABLE.replace("e", "f")])
def test_a_draft_goes_on_without_an_incomplete_index_and_into_a_new_chunk(host: Host, lost: str) -> None:
    add_index(host.original.path, [TABLE, TABLE.replace("e", "f")])
    (host.stage().staging["index"] / lost).unlink()
    host.original.write(600)
    host.leave = lambda db: [
        shutil.copy(host.original.path / name, db) for name in ("writer.chk", "chunk-000002.000000")
    ]
    made = host.finish_draft()
    assert (list(made.pieces), made.indexed, host.index) == ([f"db/chunk-00000{n}.000000" for n in range(3)], 0, [])


def test_the_staged_files_of_another_restore_are_no_draft(host: Host) -> None:
    host.stage("another")
    with pytest.raises(ServiceError, match="staged files of this clone are gone"):
        host.finish_draft()


def test_a_node_that_would_truncate_its_log_leaves_the_draft_unchanged(host: Host) -> None:
    host.stage()
    before = read_files(host.db)
    host.leave = lambda db: corruption.point(db / "truncate.chk", 1500)
    with pytest.raises(FormatError, match="about to truncate"):
        host.finish_draft()
    assert read_files(host.db) == before


def test_a_half_changed_draft_does_not_pass_for_the_downloaded_one(host: Host) -> None:
    found = host.stage()
    with mock.patch.object(clone.gate, "move", side_effect=InterruptedError), pytest.raises(InterruptedError):
        host.finish_draft()
    assert found.journal.purpose.endswith("-clone")


def test_the_files_of_a_node_that_did_not_stop_are_not_deleted(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.stage()
    used: list[Path] = []
    host.leave = used.append
    monkeypatch.setattr(clone.gate, "_find_users", lambda directory, _names: [os.getpid()] * (directory in used))
    with pytest.raises(EventStoreError, match="is used by process"):
        host.finish_draft()
    assert (used[0] / FIRST).exists()


class Server:
    """The users of a node, each with its password or state. It lists the newest only after a write."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.users = dict.fromkeys(("admin", "app", "ops", "former", "newest"), "old")
        self._listed = list(self.users)[:-1]
        for name in ("Users", "Admin"):
            monkeypatch.setattr(clone, name, self._connect)
        monkeypatch.setattr(clone.canary, "write_canary", lambda *_any: self._listed.append("newest"))
        monkeypatch.setattr(trial_start, "READ_S", 0)

    def _connect(self, *arguments: str) -> Server:
        self._user, self._password = arguments[-2:]
        return self

    def log_in(self) -> None:
        if self.users.get(self._user) != self._password:
            raise GossipError("wrong password")

    def bring(self, wanted: list[Wanted], *, check: bool) -> dict[str, list[str]]:
        for user in () if check else wanted:
            self.users[user.name] = user.password or self.users[user.name] if user.state == "present" else user.state
        return {"changes": []}

    def get(self, *_request: object) -> list[SimpleNamespace]:
        self.log_in()
        return [SimpleNamespace(body=json.dumps({"data": [{"loginName": name} for name in self._listed]}))]


def test_each_user_gets_a_new_password_or_cannot_log_in(monkeypatch: pytest.MonkeyPatch) -> None:
    server = Server(monkeypatch)
    with pytest.raises(GossipError, match="Set clone_password"):
        clone.replace_users(mock.sentinel.node, ACCESS._replace(password=""))
    clone.replace_users(mock.sentinel.node, ACCESS)
    assert server.users == {"admin": "new", "app": "own", "ops": "disabled", "former": "absent", "newest": "disabled"}


@pytest.mark.parametrize(("ours", "theirs"), [("ansible", "admin"), ("admin", "ansible")])
def test_the_generated_login_may_have_another_user_in_the_backup(
    ours: str, theirs: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = Server(monkeypatch)
    server.users |= {"admin": "of the applications", theirs: "old"}
    server._listed = [name for name in server.users if name != "newest"]
    brought = mock.Mock(wraps=server.bring)
    monkeypatch.setattr(server, "bring", brought)
    clone.replace_users(mock.sentinel.node, ACCESS._replace(admin=Wanted(ours, "new")))
    assert (server.users[ours], server.users[theirs]) == ("new", "disabled")
    assert brought.call_args_list[0].args[0] == [Wanted(ours, "new", groups=["$admins"])]
