# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies of a database that is written, rolled over and scavenged at any moment of the copy."""

from __future__ import annotations

import errno
import itertools
import os
import random
import resource
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path
from unittest.mock import MagicMock, Mock, call

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import contents, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup, load
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import Space
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.node_backup import LocalMachine
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.partial_backup import Partial
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import UNFINISHED, Store
from tests.doubles.corruption import flip, point
from tests.doubles.database import TABLE, Database, back_up
from tests.support.kills import each_kill
from tests.support.lab_site import ROOT
from tests.unit.module_utils.database.listings import sort_listings


@pytest.fixture(autouse=True)
def no_syncs(monkeypatch) -> None:
    """A busy disk takes a second for each of thousands of files."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)


@pytest.fixture
def source(tmp_path: Path) -> Database:
    database = Database(tmp_path / "data")
    database.write(2500)
    database.add_table()
    return database


@pytest.fixture
def empty_store(tmp_path: Path) -> Store:
    made = Store(str(tmp_path / "backups"), "orders")
    made.create()
    return made


def backup(time: str) -> Backup:
    return Backup("orders", "es2/database", "3.4.0", time)


def take(
    source: Database, store: Store, time: str, last: Backup | None = None, keep: t.Callable[[], None] = int
) -> tuple[Backup, int]:
    """Make a whole backup. Gives it, and the bytes that were copied."""
    new = backup(time)
    return new, node_copy.fill(store, new, str(source.path), str(source.path / "index"), last, keep)


def log(directory: Path, size: int, end: int) -> bytes:
    """The log up to ``end``, from the files."""
    chunks = [path.read_bytes()[128 : 128 + size] for path in sorted(directory.glob("chunk-*"))]
    return b"".join(chunks)[:end]


def test_a_backup_has_the_whole_log_whatever_is_written_during_the_copy(source: Database, empty_store: Store) -> None:
    seed = random.Random(7)
    for number in range(30):
        new, _copied = take(source, empty_store, f"{number:02}", keep=lambda: source.write(seed.randint(0, 60)))
        assert new.position >= 2500
        assert log(new.path / "db", 1000, new.position) == log(source.path, 1000, new.position)
        assert (new.path / "db/writer.chk").read_bytes() == new.position.to_bytes(8, "little")
        # A real 3.4.0 does not start with a chunk after the one of writer.chk.
        assert len(list((new.path / "db").glob("chunk-*"))) == new.position // 1000 + 1


def test_the_next_backup_copies_what_is_new(source: Database, empty_store: Store) -> None:
    first, copied = take(source, empty_store, "1")
    assert copied > 3000
    second, copied = take(source, empty_store, "2", first)
    # The last chunk up to the end of the log, the map of the index, four positions.
    assert copied == 128 + 500 + (source.path / "index/indexmap").stat().st_size + 4 * 8
    for name in ("db/chunk-000000.000000", "db/chunk-000001.000000", f"index/{TABLE}"):
        assert (first.path / name).samefile(second.path / name)
    source.write(600)
    third, copied = take(source, empty_store, "3", second)
    assert not (third.path / "db/chunk-000002.000000").samefile(second.path / "db/chunk-000002.000000")
    assert log(third.path / "db", 1000, 3100) == log(source.path, 1000, 3100)


def test_a_backup_that_was_killed_at_any_moment_is_no_backup_and_leaves_nothing(
    source: Database, empty_store: Store
) -> None:
    first, _copied = take(source, empty_store, "1")
    source.write(600)
    for kills in each_kill(lambda: take(source, empty_store, "2", first)):
        for found in empty_store.all():
            node_copy.require_whole(load(found.path))
        if len(empty_store.all()) == 2:
            empty_store.remove(empty_store.all()[1])
        take(source, empty_store, "3", first)
        assert sorted(path.name for path in empty_store.path.iterdir()) == ["1-es2-database", "3-es2-database"], kills
        empty_store.remove(empty_store.all()[1])
    assert kills > 20
    assert [entry.time for entry in empty_store.all()] == ["1", "2"]


def test_a_file_of_another_database_with_the_same_name_and_size_is_not_linked(
    tmp_path: Path, empty_store: Store
) -> None:
    one, other = Database(tmp_path / "one"), Database(tmp_path / "other")
    for database in (one, other):
        database.write(1500)
    first, _copied = take(one, empty_store, "1")
    second, _copied = take(other, empty_store, "2", first)
    assert log(second.path / "db", 1000, 1500) == log(other.path, 1000, 1500)


def test_the_reserved_part_of_the_last_chunk_takes_no_space(tmp_path: Path, empty_store: Store) -> None:
    source = Database(tmp_path / "large", 2**28)
    source.write(5000)
    made, copied = take(source, empty_store, "1")
    chunk = (made.path / "db/chunk-000000.000000").stat()
    assert (chunk.st_size, copied) == (2**28 + 256, 5000 + 128 + 4 * 8)
    assert chunk.st_blocks * 512 < 100_000


def test_a_scavenge_during_the_copy_is_seen_and_leaves_nothing(
    source: Database, empty_store: Store, monkeypatch
) -> None:
    listed = node_copy.contents.list_chunks

    def scavenged(*arguments: t.Any) -> t.Any:
        found = listed(*arguments)
        source.scavenge(1)
        return found

    monkeypatch.setattr(node_copy.contents, "list_chunks", scavenged)
    new = backup("1")
    with pytest.raises(node_copy.Moved, match=r"chunk-000001\.000000 has vanished"):
        node_copy.fill(empty_store, new, str(source.path), str(source.path / "index"), None, int)
    assert list(empty_store.path.iterdir()) == []
    monkeypatch.setattr(node_copy.contents, "list_chunks", listed)
    node_copy.fill(empty_store, new, str(source.path), str(source.path / "index"), None, int)
    assert "db/chunk-000001.000001" in new.files


def test_what_a_node_makes_from_its_log_is_left_out(source: Database, empty_store: Store) -> None:
    """An old filter next to newer positions makes streams look absent, and the next event gets number 0 (23 to 26)."""
    (source.path / "index/stream-existence").mkdir()
    for name in ("index/stream-existence/streamExistenceFilter.chk", "proposal.chk", f"index/{TABLE}.bloomfilter"):
        (source.path / name).write_bytes(bytes(8))
    made, _copied = take(source, empty_store, "1")
    assert {path.name for path in (made.path / "index").iterdir()} == {"indexmap", TABLE, f"{TABLE}.bloomfilter"}
    assert (made.path / "db/proposal.chk").exists()


def test_tables_that_are_merged_during_the_copy_are_taken_again(source: Database, empty_store: Store) -> None:
    merged = TABLE.replace("e41c", "0000")
    todo = [lambda: ((source.path / "index" / TABLE).unlink(), source.add_table(merged))]

    def merge() -> None:
        if todo:
            todo.pop()()

    made, _copied = take(source, empty_store, "1", keep=merge)
    assert merged in (made.path / "index/indexmap").read_text()
    assert (made.path / "index" / merged).read_bytes() == (source.path / "index" / merged).read_bytes()


def test_a_link_in_the_place_of_a_chunk_is_not_followed(source: Database, empty_store: Store, tmp_path: Path) -> None:
    secret = tmp_path / "shadow"
    secret.write_bytes(source.chunk(1).read_bytes())
    source.chunk(1).unlink()
    source.chunk(1).symlink_to(secret)
    with pytest.raises(OSError, match="symbolic links"):
        take(source, empty_store, "1")


@pytest.mark.parametrize(
    ("spoil", "problem"),
    [
        (lambda path: (path / "db/chunk-000001.000000").unlink(), "No such file"),
        (lambda path: (path / "db/chunk-000007.000000").touch(), r"chunk-000007\.000000 would stop the start"),
        (lambda path: (path / "db/writer.chk").write_bytes(bytes(8)), "the database is empty"),
        (lambda path: (path / "db/chaser.chk").write_bytes(b"\xff" * 7 + b"\0"), "chaser.chk is at"),
        (lambda path: (path / "index" / TABLE).write_bytes(b""), "has 0 bytes, expected 500"),
    ],
)
def test_a_backup_that_is_not_whole_is_refused(
    source: Database, empty_store: Store, spoil: t.Callable[[Path], None], problem: str
) -> None:
    new, _copied = take(source, empty_store, "1")
    node_copy.require_whole(new)
    spoil(new.path)
    with pytest.raises(ServiceError, match=f"incomplete: .*{problem}"):
        node_copy.require_whole(new)


def test_a_copy_leaves_space_for_the_node(tmp_path: Path) -> None:
    found = os.statvfs(tmp_path)
    free = found.f_bavail * found.f_frsize
    node_copy.require_space(tmp_path / "not/yet/there", free // 2)
    with pytest.raises(
        ServiceError, match=r"not/yet/there: not enough disk space: \d+ MiB are free, but \d+ .* 512 MiB"
    ):
        node_copy.require_space(tmp_path / "not/yet/there", free - 256 * 2**20)


def test_only_finished_backups_are_listed_the_oldest_first(source: Database, empty_store: Store) -> None:
    for time in "123":
        take(source, empty_store, time)
    kept = empty_store.path / "1-es2-database"
    kept.rename(empty_store.path / "before the upgrade")
    (empty_store.path / ".unfinished-4-es2-database").mkdir()
    found = empty_store.all()
    assert [entry.time for entry in found] == ["2", "3"]
    empty_store.remove(found[0])
    with empty_store.begun(backup("5")):
        assert not (empty_store.path / ".unfinished-4-es2-database").exists()
    assert sorted(path.name for path in empty_store.path.iterdir()) == ["3-es2-database", "before the upgrade"]


def test_a_backup_can_be_proved_where_the_disk_has_no_links(source: Database, empty_store: Store, monkeypatch) -> None:
    new, _copied = take(source, empty_store, "1")

    def refuse(*_paths: Path) -> None:
        raise PermissionError

    monkeypatch.setattr(os, "link", refuse)
    trial_start.fill(empty_store.path / ".proof", new, (os.getuid(), os.getgid()))
    node_copy.require_sound(Backup(**{**vars(new), "path": empty_store.path / ".proof"}))


def test_a_verification_without_links_does_not_fill_the_disk(source: Database, empty_store: Store, monkeypatch) -> None:
    new, _copied = take(source, empty_store, "1")
    monkeypatch.setattr(os, "link", MagicMock(side_effect=PermissionError))
    monkeypatch.setattr(node_copy.LOCAL, "measure_space", lambda _directory: Space("", node_copy.RESERVE_BYTES))
    with pytest.raises(ServiceError, match="are free"):
        trial_start.fill(empty_store.path / ".proof", new, (os.getuid(), os.getgid()))


def test_the_verifying_node_gets_the_variables_that_open_the_log_and_no_archive() -> None:
    needed = {"KURRENTDB_ENCRYPTION_AT_REST__ENABLED": "true", "EVENTSTORE_LICENSING__LICENSE_KEY": "key"}
    environment = {**needed, "KURRENTDB_ARCHIVE__ENABLED": "true", "KURRENTDB_DB": "/live"}
    given = trial_start._build_environment(trial_start.Software("kurrentd", "26.0.4", environment=environment))
    assert needed.items() <= given.items()
    assert (given["KURRENTDB_ARCHIVE__ENABLED"], given["KURRENTDB_CONNECTORS__ENABLED"]) == ("false", "false")
    assert "KURRENTDB_DB" not in given


def test_without_links_the_space_of_a_full_copy_is_needed(source: Database, empty_store: Store, monkeypatch) -> None:
    def refuse(*_paths: Path) -> None:
        raise OSError(errno.EOPNOTSUPP, "not supported")

    last, _copied = take(source, empty_store, "1")
    monkeypatch.setattr(os, "link", refuse)
    data_dirs = {"db": source.path, "index": source.path / "index"}
    assert 0 < node_copy.Copier(empty_store, backup("2"), data_dirs, last, int).fill().unlinked < last.size
    monkeypatch.setattr(empty_store.disk, "measure_space", lambda _directory: Space("", node_copy.RESERVE_BYTES))
    with pytest.raises(ServiceError, match="makes no hard links"):
        take(source, empty_store, "3", last)


@pytest.mark.parametrize(("mode", "count"), [(0o700, 0), (0o755, 1), (0o770, 1)])
def test_a_backup_that_others_can_read_is_named(source: Database, empty_store: Store, mode: int, count: int) -> None:
    made, _copied = take(source, empty_store, "1")
    made.path.chmod(mode)
    assert len(LocalMachine().note(made, source.path, 0)) == count


@pytest.mark.parametrize(("version", "prefix"), [("24.10.14", "EVENTSTORE"), ("25.1.0", "KURRENTDB")])
def test_no_json_file_can_lead_the_verifying_node_to_the_live_directories(
    source: Database, empty_store: Store, tmp_path: Path, version: str, prefix: str
) -> None:
    made, _copied = take(source, empty_store, "1")
    node = tmp_path / "node"
    node.write_text(f"#!/bin/sh\necho ${prefix}_DB ${prefix}_INDEX ${prefix}_LOG >seen\nexit 127\n")
    tmp_path.chmod(0o777)  # the node does not run as root
    node.chmod(0o755)
    with pytest.raises(ServiceError):
        trial_start.verify_backup(made, trial_start.Software(str(node), version), 60)
    scratch = made.path.with_name(trial_start.SCRATCH)
    assert (tmp_path / "seen").read_text().split() == [str(scratch / name) for name in ("db", "index", "log")]


def test_a_slow_start_is_no_fault_of_the_backup(source: Database, empty_store: Store, tmp_path: Path) -> None:
    """The node also gets the variables that open an encrypted log, and no others."""
    made, _copied = take(source, empty_store, "1")
    node = tmp_path / "node"
    node.write_text("#!/bin/sh\nenv | grep KURRENTDB_ | sort\nexec sleep 60\n")
    node.chmod(0o755)
    given = {
        "KURRENTDB_LICENSING__LICENSE_KEY": "k",
        "KURRENTDB_ENCRYPTION_AT_REST__ENABLED": True,
        "KURRENTDB_DB": "/",
    }
    with pytest.raises(ServiceError, match="backup_timeout=") as slow:
        trial_start.verify_backup(made, trial_start.Software(str(node), "26.1.0", {}, given), 1)
    assert not node_copy.has_failed(made)
    assert [name in slow.value.problem for name in (*given, "ARCHIVE__ENABLED=false")] == [True, True, False, True]


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="needs root and setpriv")
def test_a_backup_can_be_where_root_gives_no_file_away(tmp_path: Path) -> None:
    """As on a directory of another machine: NFS takes root for nobody."""
    database, data = Database(tmp_path / "data"), tmp_path / "data"
    database.write(1500)
    for path in (data, *data.rglob("*")):
        os.chown(path, 65534, 65534)
    code = "import pathlib, sys; from tests.doubles.database import *; back_up(*map(pathlib.Path, sys.argv[1:]), '1')"
    command = ["setpriv", "--bounding-set=-chown", sys.executable, "-c", code, str(data), str(tmp_path / "backups")]
    paths = os.pathsep.join(map(str, (ROOT, ROOT / "collections")))
    subprocess.run(command, env={**os.environ, "PYTHONPATH": paths}, check=True)
    assert (tmp_path / "backups/orders/1-es2-database/db/writer.chk").stat().st_uid == 0


def test_files_of_others_among_the_data_are_no_part_of_a_backup(tmp_path: Path, source: Database) -> None:
    for name in ("disk.chk", "chunk-sizes.csv"):
        (source.path / name).touch()
    made = back_up(source.path, tmp_path / "backups", "1")
    assert "db/writer.chk" in made.files
    assert not {"db/disk.chk", "db/chunk-sizes.csv"} & made.files.keys()


def test_the_verifying_node_gets_time_open_files_and_index_options(
    source: Database, empty_store: Store, tmp_path, monkeypatch
):
    made, _copied = take(source, empty_store, "1")
    node = tmp_path / "node"
    node.write_text(
        '#!/bin/sh\nsleep 0.5; ulimit -n >"$0.limit"; cp "$2" "$0.yaml"; echo Too many open files; exit 1\n'
    )
    node.chmod(0o755)
    tmp_path.chmod(0o777)  # the node does not run as root
    steps = itertools.count(step=2)  # one step can be less than 1 after a rounding
    monkeypatch.setattr(trial_start.activity, "count_steps", lambda _pids: next(steps))
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (1000, limits[1]))
    try:
        with pytest.raises(ServiceError, match="lacks the resources"):
            trial_start.verify_backup(
                made, trial_start.Software(str(node), "5.0.11", {"MaxAutoMergeIndexLevel": 3}), 0.1
            )
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    assert int(node.with_suffix(".limit").read_text()) > 1000
    assert "MaxAutoMergeIndexLevel: 3" in node.with_suffix(".yaml").read_text()
    assert not node_copy.has_failed(made)


# ----------------------------------------------------------------------------------------------------------------------
# A copy whose files do not fit together is not published, and no backup links to a stale or corrupt file.

FIRST, SECOND, ACTIVE = (f"db/chunk-{number:06}.000000" for number in range(3))
TABLE_FILE, FILTER, MAP = f"index/{TABLE}", f"index/{TABLE}.bloomfilter", "index/indexmap"


class WatchedDisk(disk.LocalDisk):
    """Lists the files that it has ``copied``, and calls the function in ``before`` when it comes to a file."""

    def __init__(self) -> None:
        self.copied: list[str] = []
        self.before: dict[str, t.Callable[[], object]] = {}

    def copy(
        self, source: Path, target: Path, wanted: t.Sequence[disk.Wanted], keep: disk.Keep, *, like: Path | None = None
    ) -> t.Iterator[disk.File]:
        for file in wanted:
            self.copied.append(f"{target.name}/{file.name}")
            self.before.get(self.copied[-1], int)()
            yield from super().copy(source, target, [file], keep, like=like)


class Node(Database):
    """Two complete chunks, an active one and a table, with a store for their backups."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder / "data")
        self.write(2500)
        self.add_table()
        self.disk, self.directories = WatchedDisk(), {"db": self.path, "index": self.path / "index"}
        self.store = Store(str(folder / "backups"), "orders", self.disk)
        self.store.create()

    def back_up(self, last: Backup | None = None, *, resumes: bool = False) -> Backup:
        self.disk.copied.clear()
        new = Backup("orders", "es1/database", "24.10.4", str(len(self.store.all())))
        copier = node_copy.Copier(self.store, new, self.directories, last, lambda: None)
        copier.partial = Partial(self.store, new.node, self.directories) if resumes else None
        copier.keeps_corrupt = True
        copier.fill()
        return new

    def refuse(self, error: type[BaseException], text: str, *, resumes: bool = False) -> None:
        with pytest.raises(error, match=text):
            self.back_up(resumes=resumes)
        assert not self.store.all()
        self.disk.before.clear()


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 0)
    return Node(tmp_path)


@pytest.mark.parametrize(
    ("moment", "checkpoint"), [(ACTIVE, "writer.chk"), (ACTIVE, "epoch.chk"), (MAP, "truncate.chk")]
)
def test_a_truncation_during_the_copy_starts_it_over(node: Node, moment: str, checkpoint: str) -> None:
    node.disk.before[moment] = lambda: point(node.path / checkpoint, 2400)
    node.refuse(node_copy.Moved, "truncate")


def test_a_truncation_while_the_log_is_described_starts_the_copy_over(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An upload reads its manifest's epoch from the node at that moment, and could get the one of another log."""
    monkeypatch.setattr(node_copy.emptiness, "is_empty", lambda _db: point(node.path / "writer.chk", 2400))
    node.refuse(node_copy.Moved, "truncate")


def test_the_index_is_copied_before_the_checkpoints_and_those_before_the_log(node: Node) -> None:
    """In any other order, one of them can refer to events that the backup lacks."""
    node.back_up()
    order = [TABLE_FILE, MAP, "db/chaser.chk", "db/epoch.chk", "db/writer.chk", FIRST, ACTIVE]
    assert sorted(order, key=node.disk.copied.index) == order


@pytest.mark.parametrize("name", [FIRST, TABLE_FILE])
def test_a_copy_that_has_lost_a_file_is_not_published(node: Node, name: str) -> None:
    node.disk.before[ACTIVE] = lambda: next(node.store.path.glob(f"*/{name}")).unlink()
    node.refuse(CorruptionError, "incomplete")


def test_tables_without_a_map_start_the_copy_over(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    sort_listings(monkeypatch)
    (node.path / "index/.restore-1").mkdir()
    (node.path / MAP).unlink()
    (node.path / "index/stream-existence").mkdir()
    node.refuse(node_copy.Moved, "replaces the map")


def test_an_index_that_keeps_changing_is_not_called_corrupt(node: Node) -> None:
    node.disk.before[MAP] = lambda: node.add_table(f"{len(node.disk.copied):04}{TABLE[4:]}")
    node.refuse(node_copy.Moved, "merges its index", resumes=True)


def test_a_table_that_is_merged_away_at_each_look_is_not_called_lost(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    read = contents.read_index_tables

    def read_and_merge(index: Path) -> list[str]:
        (name,) = read(index)
        node.add_table(f"{int(name[:4], 16) + 1:04x}{name[4:]}")
        (index / name).unlink()
        return [name]

    monkeypatch.setattr(contents, "read_index_tables", read_and_merge)
    node.refuse(node_copy.Moved, "merges its index", resumes=True)


def test_an_unreadable_index_is_left_out_completely_or_fails_the_copy(node: Node) -> None:
    fail = node.disk.before[MAP] = Mock(side_effect=disk.Corrupt(node.path / MAP))
    node.refuse(disk.Corrupt, "indexmap")
    node.disk.before[MAP] = fail
    made = node.back_up(resumes=True)
    assert (made.corrupt, os.listdir(made.path / "index")) == ([MAP], [])


def test_a_resumed_backup_keeps_only_intact_and_final_files(node: Node) -> None:
    flip(node.chunk(1), 200)
    node.disk.before[ACTIVE] = Mock(side_effect=RuntimeError("interrupted"))
    node.refuse(RuntimeError, "interrupted", resumes=True)
    assert Partial(node.store, "es1/database", node.directories).files.keys() == {TABLE_FILE, FIRST}
    made = node.back_up(resumes=True)
    assert (made.files.keys() - node.disk.copied, made.corrupt) == ({TABLE_FILE, FIRST}, [SECOND])


def test_complete_chunks_and_tables_are_linked_and_nothing_else(node: Node) -> None:
    node.write(500)
    last = node.back_up()
    os.utime(last.path / FIRST, (1, 1))
    assert node.back_up(last).files.keys() - node.disk.copied == {TABLE_FILE, FIRST, SECOND, ACTIVE}


def test_a_chunk_with_the_same_ends_and_another_size_is_not_linked(node: Node) -> None:
    intact = node.chunk(0).read_bytes()
    node.chunk(0).chmod(0o644)
    node.chunk(0).write_bytes(intact[:500] + intact[600:])
    last = node.back_up()
    node.chunk(0).write_bytes(intact)
    assert (node.back_up(last).path / FIRST).read_bytes() == intact


@pytest.mark.parametrize("is_local", [True, False])
def test_a_filter_is_linked_only_where_its_time_is_known(node: Node, is_local: bool) -> None:
    (node.path / FILTER).write_bytes(bytes(500))
    last = node.back_up()
    for directory in (node.path, last.path):
        os.utime(directory / FILTER, (1, 1))
    node.disk.is_local = is_local
    node.back_up(last)
    assert (FILTER not in node.disk.copied) == is_local


@pytest.mark.parametrize(
    ("is_local", "is_checked", "recorded", "damaged", "is_read"),
    [
        (True, True, [], None, False),
        (True, False, [], None, True),
        (False, False, [], None, False),
        (True, True, [], [], True),
        (False, False, [], [], True),
        (True, True, [MAP], [MAP], False),
        (True, True, [MAP], [MAP, ACTIVE], True),
    ],
)
def test_only_a_doubtful_backup_is_read_before_its_files_are_linked(
    node: Node, *, is_local: bool, is_checked: bool, recorded: list[str], damaged: list[str] | None, is_read: bool
) -> None:
    last = node.back_up()
    if damaged is not None:
        node_copy.note_failure(last.path, damaged)
    node.disk.is_local, last.is_checked, last.corrupt = is_local, is_checked, recorded
    flip(last.path / FIRST, 200)
    node.back_up(last)
    assert (FIRST in node.disk.copied, SECOND in node.disk.copied) == (is_read, False)
    assert (FIRST in node.store.damaged_files(last.name)) == (is_read and is_local)


def test_an_intact_backup_of_an_older_release_is_not_marked_as_failed(node: Node) -> None:
    last = node.back_up()
    last.is_checked = False
    assert (
        node_copy.Copier(
            node.store, Backup("orders", last.node, last.version, "1"), node.directories, last, lambda: None
        )
        .fill()
        .unlinked
        == 0
    )
    assert not node_copy.has_failed(last)


def test_a_mirror_of_a_windows_host_is_refreshed_before_it_is_read(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    last, look = node.back_up(), Mock()
    monkeypatch.setattr(node.disk, "look_at_log", look)
    node.disk.before[ACTIVE] = lambda: look("copy")
    made = node.back_up(last)
    look.assert_any_call(last.path / "db")
    look.assert_has_calls([call("copy"), call(node.store.path / f"{UNFINISHED}{made.name}/db"), call(node.path)])


@pytest.mark.parametrize("is_listed", [True, False])
def test_a_backup_without_a_table_still_has_a_whole_log(node: Node, is_listed: bool) -> None:
    made = node.back_up()
    (made.path / TABLE_FILE).unlink()
    if not is_listed:
        del made.files[TABLE_FILE]
    node_copy.require_whole(made, needs_index=False)
    assert not node_copy.has_whole_index(made)


def test_only_a_disk_fault_condemns_a_backup(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    made, read = node.back_up(), Mock(side_effect=OSError(errno.EMFILE, "Too many open files"))
    monkeypatch.setattr(contents, "read_index_tables", read)
    with pytest.raises(OSError, match="Too many"):
        node_copy.has_whole_index(made)
    read.side_effect = OSError(errno.EIO, "Input/output error", str(made.path / MAP))
    with pytest.raises(CorruptionError, match="cannot be read"):
        node_copy.require_whole(made)
    assert node.store.damaged_files(made.name) == [MAP]


@pytest.mark.parametrize(("names", "needs_index"), [([TABLE_FILE], True), ([FIRST, TABLE_FILE], False)])
def test_a_corrupt_file_that_is_needed_fails_the_backup(node: Node, names: list[str], needs_index: bool) -> None:
    made = node.back_up()
    for name in names:
        flip(made.path / name, 200)
    with pytest.raises(CorruptionError):
        node_copy.require_sound(made, needs_index=needs_index)
    assert sorted(node.store.damaged_files(made.name)) == names


def test_a_corrupt_index_that_is_not_needed_leaves_the_whole_log(node: Node) -> None:
    flip(node.path / TABLE_FILE, 200)
    made = node.back_up()
    log = made.files.keys() - {TABLE_FILE, MAP}
    assert node_copy.require_sound(made, needs_index=False) == [TABLE_FILE]
    assert made.files.keys() == log


def test_damage_is_noted_only_in_a_finished_backup(node: Node) -> None:
    made = node.back_up()
    arriving = shutil.copytree(made.path, node.store.path / f"{UNFINISHED}download" / made.name)
    before = set(node.store.path.rglob("*"))
    node_copy.report_damage(FIRST, arriving)
    assert set(node.store.path.rglob("*")) == before
    node_copy.report_damage(FIRST, made.path)
    assert node.store.damaged_files(made.name) == [FIRST]


def test_the_estimate_counts_each_file_that_cannot_be_linked(tmp_path: Path) -> None:
    for name, size in {"same": 1, "grown": 20, "active": 300, "new": 4000, "kurrent.ddb": 5}.items():
        (tmp_path / name).write_bytes(b"x" * size)
    (tmp_path / "link").symlink_to("new")
    last, directories = Backup("orders", "es1/database", "24.10.4", "1"), (str(tmp_path), str(tmp_path / "index"))
    for name, size, used in (("same", 1, 1), ("grown", 10, 10), ("active", 300, 200)):
        last.files[f"db/{name}"] = disk.File(size=size, used=used, crc32=0)
    assert node_copy.estimate_bytes(*directories, last, has_holes=False) == 4320
    os.truncate(tmp_path / "new", 2**28)
    assert (
        node_copy.estimate_bytes(*directories, last)
        < 2**28
        < node_copy.estimate_bytes(*directories, last, has_holes=False)
    )


def test_the_copy_and_the_reserve_must_both_fit() -> None:
    volume = Mock(measure_space=lambda _directory: disk.Space("", 512 * disk.MIB + 100))
    node_copy.require_space(Path(), 100, volume)
    with pytest.raises(node_copy.NoSpace):
        node_copy.require_space(Path(), 101, volume)


@pytest.mark.parametrize(
    ("content", "ends"), [(b"ab", b"abab"), (b"a" * 200 + b"b" * 200, b"a" * 128 + b"b" * 128)], ids=["short", "long"]
)
def test_a_file_is_identified_without_reading_its_middle(tmp_path: Path, content: bytes, ends: bytes) -> None:
    (tmp_path / "file").write_bytes(content)
    assert node_copy.read_ends(tmp_path / "file") == ends


def test_a_copy_that_cannot_drop_the_index_starts_over_if_a_table_is_missing(node: Node) -> None:
    node.disk.is_local = False
    (node.path / TABLE_FILE).unlink()
    node.refuse(node_copy.Moved, "merges its index")


def test_a_chunk_that_is_trimmed_during_the_copy_keeps_its_room_for_new_events(node: Node) -> None:
    node.disk.before[ACTIVE] = lambda: os.truncate(node.chunk(2), 756)
    made = node.back_up()
    assert (made.path / ACTIVE).stat().st_size == made.files[ACTIVE].size == 1256


def test_a_resumed_backup_keeps_no_records_after_the_end_of_the_log(node: Node) -> None:
    node.disk.before[ACTIVE] = Mock(side_effect=RuntimeError("interrupted"))
    node.refuse(RuntimeError, "interrupted", resumes=True)
    for name in ("writer.chk", "chaser.chk"):
        point(node.path / name, 1500)
    assert not any((node.back_up(resumes=True).path / SECOND).read_bytes()[128 + 500 :])


def test_an_index_that_was_copied_corrupt_does_not_excuse_a_corrupt_chunk(node: Node) -> None:
    made = node.back_up()
    made.corrupt = [TABLE_FILE]
    flip(made.path / FIRST, 200)
    with pytest.raises(CorruptionError):
        node_copy.require_sound(made, needs_index=False)


# ----------------------------------------------------------------------------------------------------------------------
# A backup says which files it links and which it copies, in a number of lines that does not grow with the log.


def test_a_backup_says_what_it_links_and_copies(tmp_path):
    node = Database(tmp_path / "data")
    node.write(5 * node.size + 10)
    first = back_up(node.path, tmp_path / "backups", "1")
    node.write(node.size)
    backups, new = store.Store.around(first.path), Backup("orders", "es2/database", "3.4.0", "2")
    lines = []
    with explanations.report_to(lines.append):
        node_copy.fill(backups, new, str(node.path), str(node.path / "index"), first, lambda: None)
    chunks = "chunk-000000.000000, chunk-000001.000000, chunk-000002.000000 and 2 more files"
    assert [line for line in lines if "chunk-" in line] == [
        f"linked {chunks}: unchanged since backup {first.name}",
        "copying chunk-000005.000000: no identical file can be linked from the previous backup",
        "copying chunk-000006.000000: still being written by the node, so never linked",
    ]
