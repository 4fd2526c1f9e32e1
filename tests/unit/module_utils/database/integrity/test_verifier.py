# SPDX-License-Identifier: GPL-3.0-or-later
"""One node's verification: resuming, the stored result and its readers, the rate limit, and the command line."""

from __future__ import annotations

import errno
import json
import os
import random
import shutil
import typing as t
import zlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    background,
    last_verification,
    verifier,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.structure import survey
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import Verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, units
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.verification import (
    find_problems,
    summarize_stored,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.verification import find_faults
from es_manager import jobs, verification
from tests.doubles import corruption, logs
from tests.doubles.database import make_fault
from tests.unit.module_utils.database.log.test_reader import locate, write_log
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import report, write_index

BAD = {corruption.CHUNK: "does not match its checksum"}


@pytest.fixture(autouse=True)
def _quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(f"{survey.__module__}._PAUSE_S", 0)
    monkeypatch.setattr(background, "lower_priority", lambda: None)


@pytest.fixture
def db(tmp_path: Path) -> Path:
    return Path(shutil.copytree(logs.unpack("26.1.0-healthy") / "node1", tmp_path / "data"))


def list_reads(db: Path, interrupt_at: int = -1, **how: bool) -> list[int]:
    """Run a verification, and return the numbers of the chunks that it has read."""
    numbers: list[int] = []
    read = background.Reader.read

    def spy(reader: background.Reader, path: Path, start: int, end: int) -> t.Iterator[memoryview]:
        if len(numbers) == interrupt_at:
            raise KeyboardInterrupt
        numbers.extend([int(path.name[6:12])] if path.name.startswith("chunk-") else [])
        return read(reader, path, start, end)

    with mock.patch.object(background.Reader, "read", spy):
        Verification(db).run(**how)
    return numbers


def test_an_interrupted_run_resumes_and_keeps_its_findings(db: Path) -> None:
    name = corruption.flip(db / "chunk-000001.000000", 5000)
    with pytest.raises(KeyboardInterrupt):
        list_reads(db, 4)
    assert (last_verification.read(db).time, list(last_verification.read_faults(db))) == (0, [name])
    assert list_reads(db) == [1, 4, 5]
    assert list_reads(db) == [0, 1, 2, 3, 4, 5]


def test_a_scavenge_reads_only_what_is_old_or_changed(db: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    list_reads(db)
    corruption.flip(db / corruption.CHUNK, 5000)
    assert list_reads(db, skips_recent=True) == [5]
    monkeypatch.setattr(verifier, "RECENT_S", 0)
    assert list_reads(db, skips_recent=True) == [0, 1, 2, 3, 4, 5]


def test_files_that_the_server_replaces_meanwhile_are_no_corruption(db: Path) -> None:
    work = Verification(db)
    corruption.find_table(db).unlink()
    (db / corruption.CHUNK).rename(db / "chunk-000005.000001")
    with (db / "chunk-000004.000000").open("r+b") as truncated:
        truncated.seek(-128, 2)
        truncated.write(bytes(128))
    assert work.run() == {}
    assert work.notes == ["not verified: files that the server replaced during the run"]


def test_a_full_disk_is_verified(db: Path) -> None:
    corruption.flip(db / corruption.CHUNK, 5000)
    work = Verification(db)
    with mock.patch.object(last_verification, "write_note", side_effect=OSError(errno.ENOSPC, "No space left")):
        assert work.run() == BAD
    assert "could not be stored" in work.notes[0]


def test_status_shows_the_timers_finding_until_the_file_is_replaced(db: Path) -> None:
    assert summarize_stored({"es2/database": last_verification.describe(db)}, is_scheduled=True)[0].value == "never"
    shutil.copy(db / corruption.CHUNK, db / "intact")
    corruption.flip(db / corruption.CHUNK, 5000)
    assert "1 corrupt file" in jobs.verify_nodes({"nodes": [{"name": "es2/database", "data": str(db), "index": None}]})
    nodes = {"es2/database": last_verification.describe(db)}
    (problem,) = find_problems(nodes)
    assert corruption.CHUNK in problem.text
    assert "repair --limit es2" in problem.hint
    assert summarize_stored(nodes, is_scheduled=False)[0].value.endswith("corruption on es2/database")
    assert last_verification.has_corrupt_log(nodes["es2/database"])
    (db / "intact").replace(db / corruption.CHUNK)
    assert last_verification.read_faults(db) == {}


def test_a_corrupt_node_is_scavenged_only_on_request(db: Path) -> None:
    corruption.flip(db / corruption.CHUNK, 5000)
    params = {"name": "es2/database", "data": str(db), "log": str(db), "state": "scavenged", "every": 0}
    params |= {"cluster": {}, "user": "", "password": ""}
    with (
        mock.patch.object(scavenge, "job_lock"),
        mock.patch.object(scavenge.stored_login, "FollowingAdmin"),
        mock.patch(f"{scavenge.__name__}.server_scavenge.Scavenge") as server,
    ):
        server().admin.version = "5.0.11"
        with pytest.raises(ServiceError, match=corruption.CHUNK) as refusal:
            scavenge.run(params, check=False)
        assert refusal.value.codes == ("data-corrupt",)
        server().run.assert_not_called()
        scavenge.run({**params, "verify": False}, check=False)
        server().run.assert_called_once()


def test_the_reader_returns_any_range_at_its_rate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    content, slept = random.Random(1).randbytes(9 * background.MIB + 17), [0.0]
    (tmp_path / "file").write_bytes(content)
    monkeypatch.setattr(background, "time", mock.Mock(monotonic=lambda: sum(slept), sleep=slept.append))
    for start, end in ((0, len(content)), (64, len(content) - 5), (0, len(content) + 100)):
        assert b"".join(map(bytes, background.Reader(3).read(tmp_path / "file", start, end))) == content[start:end]
    assert sum(slept) == pytest.approx(9, abs=0.01)


@pytest.mark.parametrize("kind", ["chunk-missing", "chunk-halved", "chunk-header", "truncate-empty"])
def test_the_ends_of_files_suffice_on_windows(db: Path, kind: str) -> None:
    assert find_faults(db, has_archive=False) == {}
    name = corruption.KINDS[kind](db)
    assert list(find_faults(db, has_archive=False)) == [name]


@pytest.mark.parametrize("name", logs.COPIES)
@pytest.mark.parametrize("server", logs.SERVERS)
def test_the_command_finds_random_corruption_in_real_logs(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], server: str, name: str
) -> None:
    rng, db = random.Random(f"{server}/{name}"), shutil.copytree(logs.unpack(server) / name, tmp_path / "copy") / "db"
    before = sorted(db.rglob("*"))
    assert verification.main([str(db)]) == 0
    for _round in range(6):
        path = rng.choice([*sorted(db.glob("chunk-*"))[:-1], *sorted(db.parent.rglob("????????-*-????????????"))])
        content = path.read_bytes()
        at = rng.choice([rng.randrange(128), rng.randrange(len(content)), len(content) - rng.randint(1, 128)])
        if rng.random() < 0.3:
            corruption.shorten(path, at)
        else:
            corruption.flip(path, at, rng.randrange(8))
        assert verification.main([str(db)]) == 2
        assert path.name in capsys.readouterr().out
        path.write_bytes(content)
    assert sorted(db.rglob("*")) == before


def test_the_command_checks_the_active_chunk_of_a_backup(db: Path, capsys: pytest.CaptureFixture[str]) -> None:
    backup = db.parent
    (db / "index").rename(backup / "index")
    contents = {path.name: path.read_bytes() for path in db.rename(backup / "db").glob("*ch[ku]*")}
    files = {f"db/{name}": File(len(data), len(data), zlib.crc32(data)) for name, data in contents.items()}
    manifest = Backup("orders", "es1/database", "26.1.0", "20261227T160428Z", files=files)
    (backup / "backup.json").write_text(manifest.to_text())
    assert verification.main([str(backup)]) == 0
    name = corruption.flip(corruption.find_active(backup / "db"), 20)
    assert verification.main([str(backup)]) == 2
    assert f"{name} does not match its checksum in backup.json" in capsys.readouterr().out


@pytest.mark.parametrize("more", [[], ["--rate", "-1"], ["--rat3"], ["--index", "nowhere"]])
def test_wrong_input_is_neither_intact_nor_corrupt(db: Path, more: list[str]) -> None:
    assert verification.main([str(db if more else db / "index"), *more]) == 1


def test_a_scavenge_rereads_a_recently_verified_file_that_a_backup_has_reported(db: Path) -> None:
    list_reads(db)
    before = (db / corruption.CHUNK).stat()
    corruption.flip(db / corruption.CHUNK, 5000)
    os.utime(db / corruption.CHUNK, ns=(before.st_atime_ns, before.st_mtime_ns))  # bit rot changes no time
    last_verification.write(
        db,
        last_verification.Record(1, {name: make_fault(db, db, name, text) for name, text in BAD.items()}),
    )
    assert Verification(db).run(skips_recent=True) == BAD


def test_a_fault_that_a_backup_reports_during_a_run_is_kept(db: Path) -> None:
    work = Verification(db)
    last_verification.write(
        db,
        last_verification.Record(1, {name: make_fault(db, db, name, text) for name, text in BAD.items()}),
    )
    assert work.run() == BAD
    assert Verification(db).run() == {}


def test_the_stored_list_of_repaired_chunks_is_opened() -> None:
    assert last_verification.read(Path(__file__).parents[3] / "promises/stored/2.4.0/verified").repaired == (
        (3, 2914075816),
    )


def test_the_timer_fails_on_corruption_and_is_not_retried(db: Path) -> None:
    config = db.with_name("jobs.json")
    config.write_text(json.dumps({"nodes": [{"name": "es2/database", "data": str(db), "index": None}]}))
    assert jobs.main(["verify", "--config", str(config)]) == 0
    corruption.flip(db / corruption.CHUNK, 5000)
    assert jobs.main(["verify", "--config", str(config)]) == 2
    assert not results.read_results(str(db))["verify"]["code"]  # or the next boot would repeat it
    assert "\nRestartPreventExitStatus=2\n" in units.render_units("es", ["job"], {"verify": "Sat"})["es-verify.service"]


@pytest.fixture
def small(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A log of two complete chunks and an active one."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    write_log(tmp_path, "E  w")
    return tmp_path


def test_a_directory_without_a_database_is_not_intact(tmp_path: Path) -> None:
    for path in (tmp_path, tmp_path / "missing"):
        with pytest.raises(ServiceError, match="expected a database"):
            Verification(path)
    corruption.point(tmp_path / "writer.chk", 9)
    assert Verification(tmp_path, keeps_notes=False).run()


@pytest.mark.parametrize(("age", "reads"), [(-1, [0, 1]), (0, [1]), (7 * 86400 - 1, [1]), (7 * 86400, [0, 1])])
def test_a_run_is_resumed_for_a_week_and_is_as_old_as_its_first_file(small: Path, age: int, reads: list[int]) -> None:
    with mock.patch("time.time", return_value=10**9), pytest.raises(KeyboardInterrupt):
        list_reads(small, 1)
    with mock.patch("time.time", return_value=10**9 + age):
        assert list_reads(small) == reads
    assert last_verification.read(small).time == 10**9 + (age if 0 in reads else 0)


def test_an_interrupted_run_clears_nothing_and_a_finished_one_keeps_differences(small: Path) -> None:
    name = locate(small, 1).name
    report(small, name)
    with pytest.raises(KeyboardInterrupt):
        list_reads(small, 1)
    assert (last_verification.read(small).time, list(last_verification.read_faults(small))) == (1, [name])
    resumed = Verification(small)
    assert (resumed.run(), resumed.notes) == ({}, ["resumed an interrupted run, which had verified 1 of 2 files"])
    report(small, name, is_difference=True)
    assert list_reads(small, skips_recent=True) == []
    again = Verification(small)
    assert (list(again.run(skips_recent=True)), again.notes) == ([name], [])


def test_progress_is_stored_during_a_run_and_does_not_keep_a_cleared_fault(
    small: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(verifier, "SAVE_S", 0)
    report(small, locate(small, 1).name)
    with mock.patch.object(last_verification, "write", wraps=last_verification.write) as write:
        assert Verification(small).run() == {}
    assert [len(call.args[1].faults) for call in write.call_args_list] == [1, 1, 0]


def test_an_archive_is_remembered_for_a_caller_that_does_not_know(small: Path) -> None:
    missing = {corruption.remove(locate(small, 1)): "is missing"}
    assert Verification(small, has_archive=None).run() == missing
    assert Verification(small, has_archive=True).run() == {}
    work = Verification(small, has_archive=None)
    assert (work.run(), work.notes) == ({}, ["not verified: 1 chunk that only the archive is expected to have"])
    assert Verification(small, has_archive=None, keeps_notes=False).run() == missing
    assert Verification(small, has_archive=False).run() == missing


def test_a_recently_verified_file_is_read_again_only_by_a_run_without_notes(small: Path) -> None:
    write_index(small / "index", 0)
    Verification(small).run()
    with mock.patch.object(background.Reader, "read", side_effect=OSError(errno.EIO, "failed")):
        assert Verification(small).run(skips_recent=True) == {}
        assert len(Verification(small, keeps_notes=False).run(skips_recent=True)) == 3
    assert last_verification.read_faults(small) == {}


def test_a_header_that_is_damaged_during_the_run_is_no_replacement(small: Path) -> None:
    work = Verification(small)
    name = corruption.flip(locate(small, 1), 0)
    assert list(work.run()) == [name]


def test_a_pending_truncation_and_encryption_are_mentioned(small: Path) -> None:
    for position, count in ((0, 0), (1000, 1), (corruption.read_position(small / "writer.chk"), 0)):
        corruption.point(small / "truncate.chk", position)
        assert len(Verification(small).notes) == count
    for number in (0, 1):
        corruption.flip(locate(small, number), 34, 2)
        corruption.flip(locate(small, number), 35)
    assert "encrypted chunks (2 of 3)" in Verification(small).notes[0]


def test_a_separate_index_is_verified(small: Path) -> None:
    write_index(small / "fast", 0)
    corruption.flip(small / "fast/indexmap", 40)
    assert list(Verification(small, small / "fast").run()) == ["index/indexmap"]


def test_a_file_that_is_put_back_during_the_run_does_not_inherit_the_fault(small: Path) -> None:
    away = locate(small, 1).rename(small / "away")
    work = Verification(small)
    away.rename(locate(small, 1))
    work.run()
    assert last_verification.read_faults(small) == {}


def test_the_progress_counts_only_what_will_be_read(small: Path) -> None:
    corruption.shorten(locate(small, 1), 500)
    with mock.patch.object(meter, "step", wraps=meter.step) as step:
        for _run in range(2):
            Verification(small).run(skips_recent=True)
    assert step.call_args_list == [mock.call(mock.ANY, total, read_only=True) for total in (4096, 0)]
