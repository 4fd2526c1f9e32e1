# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores in place, on the files of real servers. Index files are read here without the code under test."""

from __future__ import annotations

import hashlib
import os
import shutil
import struct
import typing as t
import zlib
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk, exchange, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import blueprint, costs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import (
    cut_task,
    node_restore,
    planner,
)
from tests.doubles import logs, restored_node
from tests.doubles.cuts import make_query
from tests.doubles.database import make_fault
from tests.doubles.logs import Writer
from tests.faults.simulation import reader
from tests.support.kills import each_kill
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import (
    BEFORE_DELETIONS,
    Machine,
    read_checkpoint,
    real,
)

# ruff: noqa: S324 -- the server's checksum is MD5


FIRST, FILTER = "chunk-000000.000000", "index/stream-existence"


class Host(Machine):
    """A host that runs the steps of the playbook."""

    history = "log~1@20270101T000000Z"
    index = ""

    def describe(self, until: object = None, backup: str = "") -> dict[str, t.Any]:
        asked, offers = self.params | {"backup": backup, "until": str(until)}, []
        if until is not None:
            offers = planner.list_equal_offers(
                self.choose(until)["offer"], cut_task.survey(make_query(asked))["survey"], self.history
            )
        return blueprint.describe(make_query(asked), offers)._asdict()

    @property
    def order(self) -> node_restore.Order:
        return restored_node.make_order(data=str(self.db), index=self.index, history=self.history)

    def stage(self, **how: t.Any) -> dict[str, t.Any]:
        return restored_node.stage(self.order, **how)

    def replace(self) -> dict[str, t.Any]:
        return restored_node.describe(node_restore.replace(self.order))

    def restore(self, until: object = None, backup: str = "") -> Path:
        self.stage(blueprint=self.describe(until, backup)["blueprint"], verify=bool(backup))
        aside = Path(self.replace()["previous"])
        self.history = self.history.replace("@2027", "@2028")
        return aside


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", lambda: iter(()))
    monkeypatch.setattr(node_restore, "require_stopped", lambda *_any: None)
    return Host(tmp_path)


def read_log(db: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in (*db.glob("chunk-*"), *db.glob("*.chk")) if path.stem != "tag"}


def read_index(db: Path) -> tuple[int, list[bytes]]:
    """Return the commit checkpoint and all entries, after checking each MD5."""
    if not (db / "index/indexmap").exists():
        return -1, []
    text, entries = (db / "index/indexmap").read_bytes(), []
    assert hashlib.md5(text[32:]).hexdigest().upper().encode() == text[:32]
    for line in (line for line in text.decode().split() if "," in line):
        table = (db / "index" / line.split(",")[2]).read_bytes()
        assert hashlib.md5(table[:-16]).digest() == table[-16:]
        size, body = {1: 16, 2: 20}.get(table[1], 24), table[128:-16]
        if table[1] == 4:
            body = body[: -128 - 24 * struct.unpack_from("<I", body, len(body) - 126)[0]]
        entries += [body[start : start + size] for start in range(0, len(body), size)]
    return int(text.split()[2].split(b"/")[1]), entries


def check_beginning(db: Path, sources: list[Path], cut: int) -> None:
    """Check with the simulation's reader that a server would open the log, and that it is its sources up to the cut."""
    found = reader.read_database(str(db))
    assert found.end == read_checkpoint(db, "chaser") == cut
    assert read_checkpoint(db, "epoch") == found.epochs[-1].position
    for chunk in found.chunks:
        content = (db / chunk.name).read_bytes()
        used = len(content) if chunk.is_complete else 128 + cut - chunk.start
        originals = [source / chunk.name for source in sources if (source / chunk.name).exists()]
        assert content in [path.read_bytes()[:used].ljust(len(content), b"\0") for path in originals]


def locate(entry: bytes) -> int:
    return int.from_bytes(entry[-8:], "little")


def flip(path: Path, at: int = 1000) -> None:
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.write_bytes(content)


@pytest.mark.parametrize(("server", "cut"), logs.list_cuts(), ids=lambda it: it if isinstance(it, str) else it["name"])
def test_each_cut_gives_the_beginning_of_the_log_and_an_exact_index(host: Host, server: str, cut: t.Any) -> None:
    if cut["base"]:
        host.back_up(real(server, cut["base"]))
    host.give(real(server, cut["donor"]))
    before, (reach, entries) = read_log(host.db), read_index(host.db)
    derived = host.derive(cut["point"])
    aside = host.restore(cut["point"])
    for db in (host.db, derived.path / "db"):
        check_beginning(db, [real(server, name) for name in (cut["donor"], cut["base"]) if name], cut["cut"])
    assert read_log(aside) == before
    assert not {it.stat().st_ino for it in host.db.rglob("*")} & {
        it.stat().st_ino for it in host.backups.path.rglob("*")
    }
    log, (new_reach, new_entries) = Log(host.db), read_index(host.db)
    events = {event.position for event in log.read_events()}
    assert log.end == cut["cut"]
    assert new_reach < log.end
    if cut["donor"] == "after":  # not scavenged, so that the index has each event, and no prepare without its commit
        events |= {record.position for record in log.walk() if record.stream == b"$epoch-information"}
        assert sorted(new_entries) == sorted(entry for entry in entries if locate(entry) in events)
        assert new_reach == reach or not list(log.read_events(new_reach + 1))


def test_a_derived_backup_links_the_chunks_that_an_earlier_backup_has(host: Host) -> None:
    base = host.back_up(real("26.1.0", "before"))
    host.give(real("26.1.0", "after"))
    derived = host.derive(BEFORE_DELETIONS["26.1.0"])
    assert (derived.path / "db" / FIRST).samefile(base.path / "db" / FIRST)


def test_going_back_needs_one_chunk_and_the_index_that_changes(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    names, inode = sorted(host.db.rglob("*")), (host.db / FIRST).stat().st_ino
    cost = host.stage(check=True, blueprint=host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"])["cost"]
    assert sorted(host.db.rglob("*")) == names
    assert (cost["disks"][0]["needed"], cost["transfer"]) == (max(host.db.glob("chunk-*")).stat().st_size, 0)
    host.restore(BEFORE_DELETIONS["26.1.0"])
    assert (host.db / FIRST).stat().st_ino == inode


def test_no_table_is_kept_after_a_later_scavenge(host: Host) -> None:
    host.give(real("26.1.0", "scavenged"))
    after = Log(real("26.1.0", "after"))
    host.back_up(after.directory)
    host.restore(BEFORE_DELETIONS["26.1.0"])
    assert [path.name for path in (host.db / "index").iterdir() if "before-restore" not in path.name] == []


def test_a_scavenge_point_alone_spoils_the_index(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    cut = writer.write(b"orders")
    assert blueprint.index_rewind.is_unspoiled(Log(writer.close()), cut)
    writer.write(b"$scavengePoints")
    assert not blueprint.index_rewind.is_unspoiled(Log(writer.close()), cut)


def test_going_forward_takes_the_old_index_and_no_restore_keeps_the_filter(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    events, entries = list(Log(host.db).read_events()), read_index(host.db)
    (host.db / FILTER).mkdir(exist_ok=True)
    checkpoint = host.db / FILTER / "streamExistenceFilter.chk"
    checkpoint.write_bytes(struct.pack("<q", events[-1].position))
    host.restore(events[100].position)
    assert not checkpoint.parent.exists()
    host.restore(format_time(events[-1].time))
    assert [event.id for event in Log(host.db).read_events()] == [event.id for event in events[:-1]]
    assert read_index(host.db) == entries


def test_a_corrupt_table_is_not_given_a_new_checksum(host: Host) -> None:
    host.give(real("3.4.0", "after"))
    for table in (host.db / "index").glob("*-*"):
        flip(table, 130)
    host.restore(175961)
    assert read_index(host.db) == (-1, [])


@pytest.mark.parametrize("has_backup", [False, True])
def test_a_chunk_known_to_be_corrupt_is_not_kept(host: Host, has_backup: bool) -> None:
    if has_backup:
        host.back_up(real("26.1.0", "before"))
    host.give(real("26.1.0", "after"))
    intact = (host.db / FIRST).read_bytes()
    flip(host.db / FIRST, intact.index(list(Log(host.db).read_events())[3].data))
    last_verification.write(
        host.db,
        last_verification.Record(1, {FIRST: make_fault(host.db, host.db / "index", FIRST, "is corrupt")}),
    )
    if has_backup:
        host.restore(BEFORE_DELETIONS["26.1.0"])
        assert (host.db / FIRST).read_bytes() == intact
    else:
        assert "is corrupt" in host.describe(BEFORE_DELETIONS["26.1.0"])["errors"][0]


def test_a_corrupt_chunk_is_not_cut(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    events = list(Log(host.db).read_events())
    flip(host.db / FIRST, (host.db / FIRST).read_bytes().index(events[3].data))
    (error,) = host.describe(events[5].position)["errors"]
    assert f"{host.db / FIRST}: is corrupt" in error
    intact = host.back_up(real("26.1.0", "after"))
    assert f"corruption on es1 in {host.db / FIRST}" in "".join(host.choose(events[5].position)["lines"])
    host.restore(events[5].position)
    assert (intact.path / "db" / FIRST).read_bytes().startswith((host.db / FIRST).read_bytes().rstrip(b"\0"))


@pytest.mark.parametrize("has_own_headers", [False, True])
def test_a_named_backup_replaces_only_the_corrupt_chunk(host: Host, has_own_headers: bool) -> None:
    host.give(real("4.1.4", "after"))
    backup, chunks = host.back_up(host.db), sorted(host.db.glob("chunk-*"))[:-1]
    if has_own_headers:
        give_own_headers(host.db)
    flip(chunks[0])
    inodes = [chunk.stat().st_ino for chunk in chunks]
    host.restore(backup=backup.name)
    assert [chunk.name for chunk, inode in zip(chunks, inodes) if chunk.stat().st_ino != inode] == [FIRST]
    assert chunks[0].read_bytes() == (backup.path / "db" / FIRST).read_bytes()
    active = max(host.db.glob("chunk-*")).stat()
    assert active.st_blocks * 512 >= active.st_size


def test_corruption_that_the_backup_has_copied_is_found_by_the_servers_checksum(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    backup = host.back_up(host.db)
    for db in (host.db, backup.path / "db"):
        flip(db / FIRST)
    key = f"db/{FIRST}"
    backup.files[key] = backup.files[key]._replace(crc32=zlib.crc32((backup.path / key).read_bytes()))
    (backup.path / "backup.json").write_text(backup.to_text())
    progress = host.stage(blueprint=host.describe(backup=backup.name)["blueprint"], verify=True)["progress"]
    assert progress["corrupt"] == progress["missing"] == host.backups.damaged_files(backup.name) == [key]
    with pytest.raises(ServiceError, match="staged files"):
        host.replace()


def test_chunks_of_another_database_with_the_same_event_data_do_not_count_as_kept(host: Host, tmp_path: Path) -> None:
    for db, step in ((tmp_path / "other", 1), (host.db, 2)):
        writer = logs.Writer(db, step=step)
        writer.elect()
        for _event in range(3):
            writer.write(b"orders", data=bytes(60000))
        writer.close()
    packed = host.describe(backup=host.back_up(tmp_path / "other").name)["blueprint"]
    assert host.stage(check=True, blueprint=packed, verify=True)["cost"]["keep"] == 0


def test_a_refusal_for_space_leaves_nothing(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.give(real("26.1.0", "after"))
    names = sorted(host.db.rglob("*"))
    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda _path: disk.Space("", 0))
    with pytest.raises(ServiceError, match="free"):
        host.restore(list(Log(host.db).read_events())[100].position)
    assert sorted(host.db.rglob("*")) == names


@pytest.mark.parametrize("discards", [False, True])
def test_a_run_killed_before_any_change_is_finished_by_the_next(host: Host, discards: bool) -> None:
    source = real("3.4.0", "before")
    host.give(source)
    point = list(Log(source).read_events())[-30].position
    expected = host.derive(point)
    packed = host.describe(None if discards else point, expected.name if discards else "")["blueprint"]

    def work() -> None:
        if "staged" not in restored_node.look(host.order):
            host.stage(blueprint=packed, only_kept=discards)
            if discards:
                host.stage(blueprint=packed, discard=True)
        host.replace()

    for kills in each_kill(work):
        assert not (host.db / "writer.chk").exists() or read_log(host.db) in map(
            read_log, (source, expected.path / "db")
        )
        work()
        assert read_log(host.db) == read_log(expected.path / "db"), kills
        assert host.history in (host.db / "log-history").read_text(), kills
        assert [read_log(aside) for aside in host.db.glob("before-*")] == [{} if discards else read_log(source)], kills
        shutil.rmtree(host.db)
        host.give(source)


def give_own_headers(db: Path) -> list[Path]:
    """Change the GUID of each complete chunk, as if another node had written it."""
    chunks = sorted(db.glob("chunk-*"))[:-1]
    for chunk in chunks:
        flip(chunk, 20)
        chunk.write_bytes(chunk.read_bytes()[:-16] + hashlib.md5(chunk.read_bytes()[:-16]).digest())
    return chunks


def list_transfers(host: Host, source: Path) -> list[str]:
    """List the chunks that a host needs from a peer with this log to drop the last event."""
    peer = Host(host.db.parent / "peer")
    peer.give(source)
    packed = peer.describe(list(Log(source).read_events())[-1].position)["blueprint"]
    return [key[3:] for key in host.stage(blueprint=packed, is_local=False)["progress"]["missing"]]


@pytest.mark.parametrize("number", [0, 1])
@pytest.mark.parametrize("fault", [Path.unlink, lambda path: flip(path, 0)], ids=["missing", "header"])
def test_the_chunks_after_an_unreadable_one_are_kept(host: Host, number: int, fault: t.Any) -> None:
    host.give(real("3.4.0", "after"))
    chunks = give_own_headers(host.db)
    fault(chunks[number])
    transfers = list_transfers(host, real("3.4.0", "after"))
    assert [chunk for chunk in chunks[:-1] if chunk.name in transfers] == [chunks[number]]


def test_a_node_keeps_the_chunks_that_it_has_scavenged_like_its_peer(host: Host) -> None:
    host.give(real("26.1.0", "later"))
    give_own_headers(host.db)
    assert Log(host.db).scavenged
    assert list_transfers(host, real("26.1.0", "later")) == [max(host.db.glob("chunk-*")).name]


def test_a_node_with_one_corrupt_chunk_keeps_the_others_however_it_has_scavenged_them(host: Host) -> None:
    host.give(real("26.1.0", "later"))
    give_own_headers(host.db)
    own = [it.path.rename(it.path.with_suffix(".000007")) for it in Log(host.db).chunks if it.is_scavenged]
    name = "chunk-000002.000000"
    last_verification.write(
        host.db,
        last_verification.Record(1, {name: make_fault(host.db, host.db / "index", name, "is corrupt")}),
    )
    assert list_transfers(host, real("26.1.0", "later")) == [name, max(host.db.glob("chunk-*")).name]
    (staged,) = host.db.glob(".restore-*")
    assert {(staged / path.name).samefile(path) for path in own} == {True}


def test_chunks_are_not_mixed_if_the_peer_has_scavenged_the_corrupt_one_differently(host: Host) -> None:
    host.give(real("26.1.0", "later"))
    give_own_headers(host.db)
    own = [it.path.rename(it.path.with_suffix(".000007")) for it in Log(host.db).chunks if it.is_scavenged]
    flip(own[1], -123)  # a size in the footer
    name = own[1].name
    last_verification.write(
        host.db,
        last_verification.Record(1, {name: make_fault(host.db, host.db / "index", name, "is corrupt")}),
    )
    theirs = {it.path.name for it in Log(real("26.1.0", "later")).chunks if it.is_scavenged}
    assert theirs <= set(list_transfers(host, real("26.1.0", "later")))


def test_a_second_run_knows_that_the_staged_files_have_no_index(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    packed = host.describe(backup=host.back_up(host.db).name)["blueprint"]
    host.stage(blueprint=blueprint.Blueprint.unpack(packed).without_index().pack(), verify=True)
    assert host.stage(check=True, blueprint=packed, verify=True)["cost"]["indexed"] == 0


def test_a_dry_run_does_not_read_the_dropped_log_for_the_index(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.give(real("3.4.0", "after"))
    packed = host.describe(list(Log(host.db).read_events())[20].position)["blueprint"]
    monkeypatch.setattr(blueprint.index_rewind, "_list_uncommitted", lambda *_given: pytest.fail("it was read"))
    assert host.stage(check=True, blueprint=packed)["cost"]["read"] > 300_000


def test_a_scavenged_chunk_that_the_source_has_rewritten_is_not_kept(host: Host, tmp_path: Path) -> None:
    """A redaction raises the version in the file name, and changes no size in the footer."""
    source = Path(shutil.copytree(real("26.1.0", "later"), tmp_path / "redacted"))
    host.give(source)
    give_own_headers(host.db)
    chunk = min(path for path in source.glob("chunk-*") if int(path.suffix[1:]))
    redacted = chunk.rename(chunk.with_suffix(".000009"))
    assert redacted.name in list_transfers(host, source)


def test_a_corrupt_chunk_that_a_repair_has_set_aside_does_not_come_back(host: Host) -> None:
    backup = host.back_up(real("26.1.0", "after"))
    host.give(real("26.1.0", "scavenged"))
    aside = host.db / "before-restore-20261218T120000Z"
    aside.mkdir()
    (host.db / FIRST).unlink()
    flip(Path(shutil.copy(backup.path / "db" / FIRST, aside)))
    host.restore(BEFORE_DELETIONS["26.1.0"])
    assert (host.db / FIRST).read_bytes() == (backup.path / "db" / FIRST).read_bytes()


def test_a_kept_chunk_that_differs_between_nodes_is_still_reported(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    fault = make_fault(host.db, host.db / "index", FIRST, "differs", is_difference=True)
    last_verification.write(host.db, last_verification.Record(1, {FIRST: fault}))
    host.restore(BEFORE_DELETIONS["26.1.0"])
    assert last_verification.read_faults(host.db) == {FIRST: "differs"}


def inherit_corruption(backup: t.Any, key: str) -> None:
    """Corrupt a file as if it had been so when 2.3.0 copied it."""
    flip(backup.path / key, 700)
    backup.files[key] = backup.files[key]._replace(crc32=zlib.crc32((backup.path / key).read_bytes()))
    (backup.path / "backup.json").write_text(backup.to_text())


def test_an_intact_chunk_is_kept_though_the_backup_has_copied_it_corrupt(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    backup, intact = host.back_up(host.db), (host.db / FIRST).read_bytes()
    inherit_corruption(backup, f"db/{FIRST}")
    host.restore(backup=backup.name)
    assert (host.db / FIRST).read_bytes() == intact


def test_files_that_were_known_to_be_wrong_at_the_backup_are_not_restored_silently(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    backup = host.back_up(host.db)
    backup.corrupt = [f"db/{FIRST}", max(backup.files)]
    (backup.path / "backup.json").write_text(backup.to_text())
    planned = host.stage(check=True, blueprint=host.describe(backup=backup.name)["blueprint"], verify=True)
    assert planned["cost"]["indexed"] == 0
    assert FIRST in planned["warnings"][0]


def test_the_space_of_an_abandoned_copy_counts_as_free(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.give(real("26.1.0", "after"))
    packed = host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"]
    (host.db / ".restore-20261218T120000Z").mkdir()
    (host.db / ".restore-20261218T120000Z" / FIRST).write_bytes(os.urandom(disk.MIB))
    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda _path: disk.Space("", 512 * disk.MIB))
    assert costs.list_full_disks([host.stage(check=True, blueprint=packed)["cost"]]) == []


def test_files_that_another_restore_is_setting_aside_make_no_room(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    backup = host.back_up(real("26.1.0", "scavenged"))
    host.stage(blueprint=host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"])
    (found,) = exchange.find_all(move_aside.locate_data_directories(str(host.db), "index"))
    (host.db / "chunk-000099.000000").write_bytes(os.urandom(64 * disk.MIB))
    found.aside["db"].mkdir()
    (host.db / "writer.chk").rename(found.aside["db"] / "writer.chk")
    cost = host.stage(check=True, blueprint=host.describe(backup=backup.name)["blueprint"])["cost"]
    assert 0 < cost["disks"][0]["old"] < 64 * disk.MIB


def test_the_old_index_can_make_room_for_a_rebuilt_one(host: Host) -> None:
    host.give(real("26.1.0", "scavenged"))
    host.back_up(real("26.1.0", "after"))
    before, packed = read_log(host.db), host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"]
    cost = host.stage(check=True, blueprint=packed)["cost"]
    assert not costs.list_full_index_disks([cost])
    cost["disks"][1] |= {"device": "other", "free": 100}
    assert costs.list_full_index_disks([cost])
    host.stage(blueprint=packed, discard_index=True)
    aside = Path(host.replace()["previous"])
    assert not [path for path in (host.db / "index" / aside.name).iterdir() if path.is_file()]
    assert read_log(aside) == before
    host.history = "log~2@20280101T000000Z"
    last = list(Log(aside).read_events())[-1]
    host.restore(format_time(last.time))
    assert read_checkpoint(host.db, "writer") == last.position


@pytest.mark.parametrize("has_begun", [False, True])
def test_staged_files_are_abandoned_unless_the_exchange_has_begun(host: Host, has_begun: bool) -> None:
    host.give(real("26.1.0", "after"))
    names = sorted(host.db.rglob("*"))
    host.stage(blueprint=host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"])
    if has_begun:
        (found,) = exchange.find_all(move_aside.locate_data_directories(str(host.db), "index"))
        found.aside["db"].mkdir()
        (host.db / "writer.chk").rename(found.aside["db"] / "writer.chk")
        names = sorted(host.db.rglob("*"))
    node_restore.abandon(host.order)
    assert sorted(host.db.rglob("*")) == names


@pytest.mark.parametrize("until", [None, BEFORE_DELETIONS["26.1.0"]])
@pytest.mark.parametrize("fault", [Path.unlink, lambda path: os.truncate(path, 9)], ids=["missing", "short"])
def test_a_backup_with_an_incomplete_index_is_restored_without_it(host: Host, fault: t.Any, until: t.Any) -> None:
    host.db.mkdir()
    backup = host.back_up(real("26.1.0", "before"))
    host.back_up(real("26.1.0", "after"))
    fault(min(backup.path.glob("index/*-*")))
    host.restore(until, "" if until else backup.name)
    assert read_checkpoint(host.db, "writer") >= backup.position
    assert read_index(host.db) == (-1, [])


def test_old_data_do_not_pass_for_restored_ones_after_two_kills(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    host.stage(blueprint=host.describe(BEFORE_DELETIONS["26.1.0"])["blueprint"])
    (found,) = exchange.find_all(move_aside.locate_data_directories(str(host.db), "index"))
    found.aside["db"].mkdir()  # the first step of a swap
    (found.staging["db"] / "writer.chk").unlink()  # the first step of staging again
    with pytest.raises(ServiceError, match="staged files"):
        host.replace()


def test_the_newest_old_data_sort_last_after_the_clock_has_stepped_back(host: Host) -> None:
    host.give(real("26.1.0", "after"))
    (host.db / "before-restore-20990101T000000Z").mkdir()
    assert host.restore(BEFORE_DELETIONS["26.1.0"]).name == "before-restore-20990101T000001Z"
    assert move_aside.put_aside(str(host.db), "index").endswith("20990101T000002Z")


@pytest.mark.parametrize("discards", [False, True])
@pytest.mark.parametrize("layout", ["above", "linked"])
def test_other_directories_in_the_index_directory_stay(host: Host, layout: str, discards: bool) -> None:
    host.give(real("26.1.0", "after"))
    backup, index = host.back_up(real("26.1.0", "before")), host.db.parent / ("" if layout == "above" else "disk")
    shutil.copytree(host.db / "index", index, dirs_exist_ok=True)
    shutil.rmtree(host.db / "index")
    if layout == "above":
        host.index = str(index)
    else:
        (host.db / "index").symlink_to(index)
    (index / "logs").mkdir()
    (index / "logs/lock").touch()
    packed = host.describe(backup=backup.name)["blueprint"]
    host.stage(blueprint=packed, verify=True, only_kept=discards)
    host.stage(blueprint=packed, verify=True, discard=discards)
    host.replace()
    assert read_log(host.db) == read_log(backup.path / "db")
    assert {path.name for path in index.iterdir() if path.is_file()} == set(os.listdir(backup.path / "index"))
    assert (index / "logs/lock").exists()


@pytest.mark.parametrize("is_difference", [False, True])
def test_the_findings_about_a_set_aside_index_still_count(host: Host, is_difference: bool) -> None:
    host.give(real("26.1.0", "after"))
    last, name = list(Log(host.db).read_events())[-1], f"index/{min(host.db.glob('index/*-*-*')).name}"
    fault = make_fault(host.db, host.db / "index", name, "is wrong", is_difference=is_difference)
    last_verification.write(host.db, last_verification.Record(1, {name: fault}))
    move_aside.put_aside(str(host.db), "index")
    host.restore(last.position)
    assert (host.db / name).exists() == (name in last_verification.read_faults(host.db)) == is_difference


def test_a_corrupt_copy_of_the_backup_does_not_undo_what_another_has_staged(host: Host) -> None:
    host.db.mkdir()
    backup, other = host.back_up(real("26.1.0", "after")), Host(host.db.parent / "other")
    flip(other.back_up(real("26.1.0", "after")).path / "db" / FIRST, 200)
    flip(backup.path / "db/chunk-000001.000000", 200)
    for source in (host, other):
        host.stage(blueprint=source.describe(backup=backup.name)["blueprint"], verify=True)
    host.replace()
    assert list(Log(host.db).read_events()) == list(Log(real("26.1.0", "after")).read_events())


# ----------------------------------------------------------------------------------------------------------------------
# A restore that has deleted the old data, so that the staged links are all that is left of them.


def test_a_refusal_for_space_keeps_the_staged_files(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.give(real("26.1.0", "after"))
    backup, kept = host.back_up(real("26.1.0", "before")), (host.db / FIRST).stat().st_ino
    packed = host.describe(backup=backup.name)["blueprint"]
    host.stage(blueprint=packed, verify=True, only_kept=True)
    with monkeypatch.context() as full:
        full.setattr(disk.LOCAL, "measure_space", lambda _path: disk.Space("", 0))
        with pytest.raises(ServiceError, match="restore-space"):
            host.stage(blueprint=packed, verify=True, discard=True)
    assert [path.stat().st_ino for path in host.db.glob(f".restore-*/{FIRST}")] == [kept]
    host.stage(blueprint=packed, verify=True)
    host.replace()
    assert read_log(host.db) == read_log(backup.path / "db")


# ----------------------------------------------------------------------------------------------------------------------
# The space that a restore needs for an active chunk of the real size, which is nearly empty.


def test_one_active_chunk_is_a_part_of_the_reserve(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    writer = Writer(host.db, chunk_size=256 * disk.MIB)
    writer.elect()
    writer.write(b"kept")
    cut = writer.write(b"dropped")
    writer.close()
    packed = host.describe(cut)["blueprint"]
    monkeypatch.setattr(disk.os, "posix_fallocate", lambda *_any: None)

    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda _path: disk.Space("", 512 * disk.MIB))
    assert costs.list_full_disks([host.stage(check=True, blueprint=packed)["cost"]])
    with pytest.raises(ServiceError, match="restore-space"):
        host.stage(blueprint=packed)

    monkeypatch.setattr(disk.LOCAL, "measure_space", lambda _path: disk.Space("", 513 * disk.MIB))
    cost = host.stage(check=True, blueprint=packed)["cost"]
    assert not costs.list_full_disks([cost])
    assert costs.list_full_disks([cost, cost])  # a second node on this disk allocates its chunk too
    assert host.stage(blueprint=packed)["progress"]["missing"] == []
