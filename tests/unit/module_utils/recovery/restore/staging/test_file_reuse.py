# SPDX-License-Identifier: GPL-3.0-or-later
"""Which chunks and which index a node keeps in a restore, and which of them it reads first."""

from __future__ import annotations

import os
import shutil
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.index_rewind import IndexMap, Table
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import file_reuse
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.pieces import sample
from tests.doubles import logs
from tests.doubles.corruption import flip, renew_checksum, tear
from tests.doubles.database import TABLE, make_fault, sign
from tests.unit.module_utils.recovery.restore.staging.test_in_place import Host

SIZE, ASIDE = 8192, "before-restore-20261218T120000Z"
COMPLETE = range(3)


def write_events(writer: logs.Writer, count: int) -> list[int]:
    return [writer.write(b"orders", data=b"." * 2300) for _event in range(count)]


def find_chunk(db: Path, number: int) -> Path:
    return max(db.glob(f"chunk-{number:06}.*"))


def rewrite(db: Path, number: int, *, version: int = 1, is_scavenged: bool = True, erases: bool = False) -> None:
    """Do to a chunk what a scavenge does, or without ``is_scavenged`` a redaction. ``erases``: its last event."""
    path = find_chunk(db, number)
    content = bytearray(path.read_bytes())
    content[14] = is_scavenged
    if erases:
        (used,) = struct.unpack_from("<i", content, len(content) - 127)
        (length,) = struct.unpack_from("<i", content, 128 + used - 4)
        struct.pack_into("<i", content, len(content) - 127, used - length - 8)
    path.unlink()
    path.with_suffix(f".{version:06}").write_bytes(sign(bytes(content[:-16])))


def report(db: Path, *names: str, index: Path | None = None, is_difference: bool = False) -> None:
    faults = {
        name: make_fault(db, index or db / "index", name, "is corrupt", is_difference=is_difference) for name in names
    }
    last_verification.write(db, last_verification.Record(1, faults))


def write_index(index: Path, reach: int) -> None:
    index.mkdir(parents=True, exist_ok=True)
    (index / TABLE).write_bytes(sign(bytes(484)))
    (index / "indexmap").write_bytes(IndexMap("1", reach, reach, [], [Table(0, 0, TABLE)]).encode())


class Pair:
    """A node and its ``peer``, with the same three complete chunks and an active one. ``at``: their events."""

    def __init__(self, folder: Path) -> None:
        self.peer = Host(folder / "peer")
        self.writer = logs.Writer(self.peer.db, chunk_size=SIZE)
        self.writer.elect()
        self.at = write_events(self.writer, 8)
        self.fork = self.writer.fork(folder / "fork")
        self.at += write_events(self.writer, 3)
        self.db = Path(shutil.copytree(self.writer.close(), folder / "db"))

    def give_own_headers(self) -> None:
        for number in COMPLETE:
            flip(find_chunk(self.db, number), 20)
            renew_checksum(find_chunk(self.db, number))

    def set_aside(self, name: str = ASIDE) -> None:
        files = [path for path in self.db.iterdir() if path.is_file()]
        (self.db / name).mkdir()
        for path in files:
            path.rename(self.db / name / path.name)

    def describe_cut(self, cut: int = 0) -> Blueprint:
        return Blueprint.unpack(self.peer.describe(cut or self.writer.position)["blueprint"])

    def describe_backup(self) -> Blueprint:
        return Blueprint.unpack(self.peer.describe(backup=self.peer.back_up(self.peer.db).name)["blueprint"])

    def compare(self, wanted: Blueprint | None = None, *, verify: bool = False, **how: bool) -> file_reuse.Delta:
        directories = {"db": self.db, "index": self.db / "index"}
        return file_reuse.compare(directories, wanted or self.describe_cut(), verify=verify, **how)

    def decide(self, wanted: Blueprint | None = None, *, verify: bool = False) -> str:
        """Say for each chunk of the new log whether the node keeps its own unread, reads it first, or copies it."""
        delta, words = self.compare(wanted, verify=verify), []
        for key in sorted(key for key in delta.pieces if "chunk" in key):
            match = delta.matches.get(key)
            words.append("copy" if match is None else "read" if match.needs_check else "keep")
        return " ".join(words)


@pytest.fixture
def pair(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Pair:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    return Pair(tmp_path)


@pytest.mark.parametrize("has_own_headers", [False, True])
def test_only_live_chunks_are_kept_unread_and_only_unless_a_check_is_asked_for(
    pair: Pair, has_own_headers: bool
) -> None:
    if has_own_headers:
        pair.give_own_headers()
    cut, backup = pair.describe_cut(), pair.describe_backup()
    assert pair.decide(cut) == "keep keep keep copy"
    assert pair.decide(cut, verify=True) == ("copy copy copy copy" if has_own_headers else "read read read copy")
    assert pair.decide(backup, verify=True) == "read read read copy"
    pair.set_aside()
    assert pair.decide(cut) == "read read read copy"


@pytest.mark.parametrize("is_set_aside", [False, True])
def test_an_active_chunk_is_not_kept_for_a_complete_one_with_the_same_records(pair: Pair, is_set_aside: bool) -> None:
    """A full chunk has the size of an active one. This node stopped just before the write that completed it."""
    path = find_chunk(pair.db, 2)
    content = path.read_bytes()
    path.write_bytes(content[:-128] + bytes(128))
    find_chunk(pair.db, 3).unlink()
    for name in ("writer.chk", "chaser.chk"):
        (pair.db / name).write_bytes(struct.pack("<q", 2 * SIZE + struct.unpack("<i", content[-127:-123])[0]))
    if is_set_aside:
        pair.set_aside()
    assert pair.decide(pair.describe_backup(), verify=True) == "read read copy copy"


def test_a_live_chunk_is_preferred_to_one_that_was_set_aside(pair: Pair) -> None:
    shutil.copytree(pair.peer.db, pair.db / ASIDE)
    assert pair.decide() == "keep keep keep copy"


@pytest.mark.parametrize(("event", "expected"), [(5, "keep copy"), (6, "keep copy"), (7, "keep keep copy")])
def test_no_chunk_that_reaches_the_point_is_kept_on_trust(pair: Pair, event: int, expected: str) -> None:
    pair.give_own_headers()
    assert pair.decide(pair.describe_cut(pair.at[event])) == expected


@pytest.mark.parametrize("damage", ["none", "header", "missing"])
def test_no_chunk_after_the_fork_of_two_logs_is_kept_however_alike_it_looks(pair: Pair, damage: str) -> None:
    """The last record of the third chunk differs, and the samples do not show that."""
    pair.fork.write(b"others", data=b"!" * 2300)
    pair.fork.elect()
    write_events(pair.fork, 2)
    pair.db = pair.fork.close()
    (pair.peer.db / "epoch.chk").write_bytes(struct.pack("<q", 0))
    pair.give_own_headers()
    wanted = pair.describe_cut()
    assert wanted.kept
    wanted.kept["epochs"]["later"] = pair.at[8]  # the peer has had an election there
    if damage == "header":
        flip(find_chunk(pair.db, 0), 0)
    elif damage == "missing":
        find_chunk(pair.db, 0).unlink()
    assert pair.decide(wanted) == ("keep keep copy copy" if damage == "none" else "copy keep copy copy")


def test_chunks_without_an_md5_are_not_equal_because_their_ends_are(pair: Pair) -> None:
    wanted = pair.describe_cut()
    assert wanted.kept
    wanted.kept["epochs"] = {"another": 0}
    assert pair.decide(wanted) == "keep keep keep copy"
    for number in COMPLETE:
        path, key = find_chunk(pair.db, number), f"db/chunk-{number:06}.000000"
        path.write_bytes(path.read_bytes()[:-16] + bytes(16))
        wanted.pieces[key] = wanted.pieces[key]._replace(tail=wanted.pieces[key].tail[:-32] + "0" * 32)
    assert pair.decide(wanted) == "copy copy copy copy"


REWRITES: dict[str, tuple[dict[str, t.Any] | None, dict[str, t.Any] | None, str]] = {
    "scavenged alike": ({}, {}, "keep"),
    "peer has erased more": ({}, {"erases": True}, "copy"),
    "node has erased more": ({"erases": True}, {}, "copy"),
    "peer has redacted since": ({}, {"version": 2}, "copy"),
    "only the peer has scavenged": (None, {}, "copy"),
    "only the node has scavenged": ({}, None, "copy"),
    "only the peer has redacted": (None, {"is_scavenged": False}, "copy"),
}


@pytest.mark.parametrize("case", REWRITES)
def test_a_rewritten_chunk_is_kept_only_if_the_same_events_are_erased(pair: Pair, case: str) -> None:
    own, theirs, expected = REWRITES[case]
    pair.give_own_headers()
    for db, how in ((pair.db, own), (pair.peer.db, theirs)):
        if how is not None:
            rewrite(db, 1, **how)
    assert pair.decide() == f"keep {expected} keep copy"


def test_scavenged_chunks_are_trusted_only_between_two_live_logs(pair: Pair) -> None:
    pair.give_own_headers()
    for db in (pair.db, pair.peer.db):
        rewrite(db, 1)
    wanted, key = pair.describe_cut(), "db/chunk-000001.000001"
    live = wanted.pieces[key]
    wanted.pieces[key] = live._replace(crc32=1)
    assert pair.decide(wanted) == "keep read keep copy"
    wanted.pieces[key] = live._replace(path=f"/data/{ASIDE}/chunk-000001.000001")
    assert pair.decide(wanted) == "keep copy keep copy"
    pair.set_aside()
    assert pair.decide() == "read copy read copy"


@pytest.mark.parametrize(("is_difference", "expected"), [(False, "keep copy keep copy"), (True, "keep keep keep copy")])
def test_a_chunk_that_is_known_to_be_corrupt_is_copied(pair: Pair, is_difference: bool, expected: str) -> None:
    report(pair.db, "chunk-000001.000000", is_difference=is_difference)
    assert pair.decide() == expected


@pytest.mark.parametrize(
    "obstacle", ["none", "nothing is corrupt", "a check is asked for", "lags", "scavenged later", "gap", "unlike"]
)
def test_a_corrupt_node_keeps_what_it_has_scavenged_itself_only_if_that_is_safe(pair: Pair, obstacle: str) -> None:
    rewrite(pair.db, 0, erases=True)
    if obstacle == "unlike":
        rewrite(pair.db, 1, erases=True)
    if obstacle != "nothing is corrupt":
        report(pair.db, find_chunk(pair.db, 1).name)
    if obstacle == "lags":
        for name in ("writer.chk", "chaser.chk"):
            (pair.db / name).write_bytes(struct.pack("<q", pair.at[-1]))
    if obstacle == "gap":
        find_chunk(pair.db, 2).unlink()
    wanted = pair.describe_cut(pair.at[-1] if obstacle == "scavenged later" else 0)
    delta = pair.compare(wanted, verify=obstacle == "a check is asked for")
    first = [key for key in delta.pieces if "chunk-000000" in key]
    assert first == ["db/chunk-000000.000001" if obstacle == "none" else "db/chunk-000000.000000"]
    assert (first[0] in delta.matches) == (obstacle == "none")
    assert "db/chunk-000003.000000" not in delta.matches


@pytest.mark.parametrize(
    "obstacle", ["none", "unusable", "corrupt", "table is gone", "ahead of its log", "scavenged later", "other log"]
)
def test_the_own_index_is_kept_only_if_it_fits_the_restored_log(pair: Pair, obstacle: str) -> None:
    write_index(pair.db / "index", pair.writer.position if obstacle == "ahead of its log" else pair.at[2])
    wanted = pair.describe_cut(pair.at[7])
    assert wanted.kept
    if obstacle == "corrupt":
        report(pair.db, f"index/{TABLE}")
    elif obstacle == "table is gone":
        (pair.db / "index" / TABLE).unlink()
    elif obstacle == "scavenged later":
        rewrite(pair.db, 0)
    elif obstacle == "other log":
        wanted.kept["epochs"] = {"another": 0}
    delta = pair.compare(wanted, keeps_index=obstacle != "unusable")
    assert (bool(delta.rewind), delta.indexed) == ((True, pair.at[2]) if obstacle == "none" else (False, 0))
    assert delta.shared == pair.compare(wanted, verify=True).shared == (0 if obstacle == "other log" else pair.at[7])


@pytest.mark.parametrize(("behind", "verify", "is_own"), [(0, False, True), (1, False, False), (0, True, False)])
def test_the_index_of_a_backup_is_not_mixed_with_the_own_one(
    pair: Pair, behind: int, verify: bool, is_own: bool
) -> None:
    write_index(pair.db / "index", pair.at[2] - behind)
    wanted = pair.describe_cut(pair.at[7])
    wanted.indexed = pair.at[2]
    wanted.pieces["index/indexmap"] = wanted.pieces["db/chunk-000002.000000"]
    delta = pair.compare(wanted, verify=verify)
    assert (bool(delta.rewind), "index/indexmap" in delta.pieces) == (is_own, not is_own)


def test_a_table_that_only_looks_like_that_of_the_backup_is_not_kept(pair: Pair) -> None:
    for db in (pair.db, pair.peer.db):
        write_index(db / "index", pair.at[2])
    wanted, key = pair.describe_backup(), f"index/{TABLE}"
    assert pair.compare(wanted).matches[key].needs_check
    flip(pair.db / key, -1)
    assert key not in pair.compare(wanted).matches


def test_the_index_that_goes_furthest_is_kept_unless_newer_data_have_a_corrupt_one(pair: Pair) -> None:
    shutil.copytree(pair.peer.db, pair.db / ASIDE)
    write_index(pair.db / "index" / ASIDE, pair.at[4])
    write_index(pair.db / "index", pair.at[2])
    assert pair.compare().indexed == pair.at[4]
    report(pair.db, f"index/{TABLE}")
    assert pair.compare().indexed == 0


@pytest.mark.parametrize("obstacle", ["none", "fork", "torn"])
def test_own_scavenged_chunks_are_kept_only_from_a_readable_log_that_equals_the_target(
    pair: Pair, obstacle: str
) -> None:
    write_events(pair.writer, 1)
    pair.writer.write(b"$scavengePoints")
    cut = write_events(pair.writer, 3)[-1]
    shutil.copytree(pair.writer.close(), pair.db, dirs_exist_ok=True)
    rewrite(pair.db, 0, erases=True)
    report(pair.db, "chunk-000001.000000")
    wanted = pair.describe_cut(cut)
    assert wanted.kept
    if obstacle == "fork":
        wanted.kept["epochs"]["later"] = cut - 1
    if obstacle == "torn":
        tear(pair.db)
    assert ("db/chunk-000000.000001" in pair.compare(wanted).pieces) == (obstacle == "none")


def test_a_redacted_chunk_that_goes_beyond_the_point_is_not_kept_whole(pair: Pair) -> None:
    rewrite(pair.db, 2, is_scavenged=False)
    report(pair.db, "chunk-000001.000000")
    assert pair.decide(pair.describe_cut(pair.at[7])) == "keep copy copy"


def test_an_index_that_lacks_one_of_its_tables_is_not_kept(pair: Pair) -> None:
    write_index(pair.db / "index", pair.at[2])
    tables = [Table(0, 0, TABLE), Table(0, 1, TABLE.replace("e", "f")), Table(0, 2, TABLE.replace("e", "a"))]
    (pair.db / "index" / tables[2].name).write_bytes((pair.db / "index" / TABLE).read_bytes())
    (pair.db / "index/indexmap").write_bytes(IndexMap("1", pair.at[2], pair.at[2], [], tables).encode())
    assert not pair.compare().rewind


def test_the_source_of_the_restore_is_not_copied_onto_itself(pair: Pair) -> None:
    pair.db = pair.peer.db
    first = find_chunk(pair.db, 0)
    first.write_bytes(first.read_bytes()[:-16] + bytes(16))
    pair.set_aside()
    wanted = pair.describe_cut()
    assert pair.decide(wanted) == "read read read copy", "it is not known which restore has set it aside"
    for time, decided in (("120001", "read read read copy"), ("120000", "keep keep keep copy")):
        history_marker.record("", str(pair.db), history_marker.make_mark(f"night@20261218T{time}Z", "26.1.0"))
        assert pair.decide(wanted) == decided
    assert pair.decide(wanted, verify=True) == "read read read copy"


def test_a_chunk_without_records_does_not_show_that_two_logs_are_equal_up_to_it(pair: Pair) -> None:
    wanted = pair.describe_cut()
    assert wanted.kept
    wanted.kept["epochs"] = {"another": 0}
    for db in (pair.db, pair.peer.db):
        path = find_chunk(db, 2)
        path.write_bytes(sign(path.read_bytes()[:128].ljust(4096 - 128, b"\0") + b"\3".ljust(112, b"\0")))
    wanted.pieces["db/chunk-000002.000000"] = sample(find_chunk(pair.peer.db, 2))._replace(is_final=True)
    pair.give_own_headers()
    find_chunk(pair.db, 0).unlink()
    assert pair.decide(wanted) == "copy copy copy copy"


def test_only_files_of_a_wanted_size_with_content_between_their_ends_are_compared(tmp_path: Path) -> None:
    for number, size in enumerate((256, 257, 258)):
        (tmp_path / f"chunk-{number:06}.000000").write_bytes(bytes(size))
    found = file_reuse.sample_files({"db": tmp_path, "index": tmp_path / "index"}, {256, 257}, ())
    assert [piece.size for piece in found] == [257]


@pytest.mark.parametrize(
    ("corrupt", "expected"), [(0, "copy keep copy"), (1, "copy keep copy"), (2, "keep keep copy copy")]
)
def test_own_chunks_stand_in_for_a_merged_one_only_if_all_are_intact(pair: Pair, corrupt: int, expected: str) -> None:
    wanted = pair.describe_cut()
    del wanted.pieces["db/chunk-000001.000000"]
    wanted.pieces["db/chunk-000000.000001"] = wanted.pieces.pop("db/chunk-000000.000000")._replace(size=2 * SIZE)
    report(pair.db, find_chunk(pair.db, corrupt).name)
    assert pair.decide(wanted) == expected


def test_a_corrupt_chunk_is_replaced_alone_if_the_peer_has_scavenged_it_alike(pair: Pair) -> None:
    rewrite(pair.db, 0, erases=True)
    for db in (pair.db, pair.peer.db):
        rewrite(db, 1)
    report(pair.db, "chunk-000001.000001")
    assert pair.decide() == "keep copy keep copy"


def test_a_corrupt_node_keeps_its_redacted_chunk_that_ends_exactly_at_the_point(pair: Pair) -> None:
    wanted = pair.describe_cut(pair.at[7])
    del wanted.pieces["db/chunk-000002.000000"]
    wanted.checkpoints["writer.chk"] = 2 * SIZE
    for number in (1, 2):
        rewrite(pair.db, number, is_scavenged=False)
    report(pair.db, "chunk-000000.000000")
    assert sorted(pair.compare(wanted).pieces) == ["db/chunk-000000.000000", "db/chunk-000001.000001"]


def test_the_index_is_kept_despite_a_later_corrupt_chunk_if_the_source_has_none(pair: Pair) -> None:
    write_index(pair.db / "index", pair.at[2])
    flip(find_chunk(pair.db, 2), 0)
    report(pair.db, "chunk-000002.000000")
    assert pair.compare(verify=True).indexed == pair.at[2]


@pytest.mark.parametrize(("by_peer", "is_kept"), [((), False), ((1,), False), ((0, 1), True)])
def test_a_scavenged_index_is_kept_only_if_the_new_chunks_show_that_scavenge(
    pair: Pair, by_peer: tuple[int, ...], is_kept: bool
) -> None:
    write_index(pair.db / "index", pair.at[2])
    rewrite(pair.db, 0)
    for number in by_peer:
        rewrite(pair.peer.db, number)
    assert bool(pair.compare().rewind) == is_kept
