# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate among strangers' files, links and mounts, and with a kill before each change."""

from __future__ import annotations

import contextlib
import errno
import os
import random
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from tests.doubles.database import TABLE, Database
from tests.support.kills import each_kill

STRANGERS = ["disk.chk", "chunk-sizes.csv", f"{TABLE}.pdf", "postgres/writer.chk", "db/writer.chk", "index/segments_1"]


def read_files(directory: Path) -> set[str]:
    return {str(Path(folder, name).relative_to(directory)) for folder, _, names in os.walk(directory) for name in names}


@pytest.mark.parametrize("seed", range(6))
def test_only_the_database_goes_wherever_the_removal_is_killed(tmp_path: Path, seed: int) -> None:
    dice, template, work = random.Random(seed), tmp_path / "template", tmp_path / "work"
    made = Database(template / "data")
    made.write(dice.randrange(1, 3000))
    made.add_table()
    Database(template / "other").write(10)
    own = read_files(template / "data")
    for name in dice.sample(STRANGERS, 3):
        (made.path / name).parent.mkdir(exist_ok=True)
        (made.path / name).touch()
    (made.path / dice.choice(["scavenging", "index/stream-existence"])).symlink_to(work / "other")
    (template / "alias").symlink_to("data")
    shutil.copytree(template, work, symlinks=True)
    wanted = read_files(work) - {f"data/{name}" for name in own}
    path = work / dice.choice(["data", "alias"])
    for kills in each_kill(lambda: gate.remove_database(path, keep_directory=True)):
        left = read_files(work / "data")
        assert "writer.chk" not in left or own <= left, kills  # no node starts with a part
        gate.remove_database(path, keep_directory=True)
        assert read_files(work) == wanted, kills
        shutil.rmtree(work)
        shutil.copytree(template, work, symlinks=True)
    assert read_files(work) == wanted


def test_a_database_that_a_process_has_open_is_refused(tmp_path: Path) -> None:
    Database(tmp_path).write(10)
    with (tmp_path / "writer.chk").open("r+b") as log, subprocess.Popen(["/bin/sleep", "60"], stdout=log) as node:
        try:
            with pytest.raises(DistributionError, match=f"is used by process {node.pid}"):
                gate.remove_database(tmp_path)
        finally:
            node.kill()
    assert (tmp_path / "writer.chk").exists()


def test_software_or_logs_with_a_database_in_them_stay(tmp_path: Path) -> None:
    Database(tmp_path / "24.10.4/data").write(10)
    with pytest.raises(DistributionError, match="expected no database"):
        gate.remove_without_database(tmp_path / "24.10.4")
    assert (tmp_path / "24.10.4/data/writer.chk").exists()


def test_nothing_unknown_is_removed_and_nothing_replaced(tmp_path: Path) -> None:
    for name in ("disk.chk", "writer.chk"):
        (tmp_path / name).write_text(name)
    with pytest.raises(DistributionError, match="is not a database file"):
        gate.remove_file(tmp_path / "disk.chk")
    with pytest.raises(FileExistsError):
        gate.move(tmp_path / "writer.chk", tmp_path / "disk.chk")
    assert (tmp_path / "disk.chk").read_text() == "disk.chk"


def test_advice_names_a_whole_directory_only_if_nothing_else_is_in_it(tmp_path: Path) -> None:
    old = Database(tmp_path / "old").path
    assert gate.advise_removal(str(old), [str(tmp_path / "new")], files="chunks") == str(old)
    assert "must stay" in gate.advise_removal(str(old), [str(old / "index")], files="chunks")
    (old / "notes.txt").touch()
    assert "also holds notes.txt" in gate.advise_removal(str(old), [], files="chunks")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root mounts")
def test_a_directory_is_known_behind_a_bind_mount(tmp_path: Path) -> None:
    for name in ("data/inner", "alias", "part", "other"):
        (tmp_path / name).mkdir(parents=True)
    asked = (
        f"from {locations.__name__} import is_inside, is_same;"
        "print(is_same('alias', 'data'), is_inside('part', 'data'), is_inside('part/new', 'alias'),"
        " is_inside('data', 'part'), is_inside('other', 'data'))"
    )
    script = 'mount --bind data alias && mount --bind data/inner part && "$0" -c "$1"'
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
    command = ["unshare", "--mount", "sh", "-c", script, sys.executable, asked]
    said = subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)
    assert said.split() == ["True", "True", "True", "False", "False"]


def test_all_that_servers_up_to_26_2_leave_among_their_data_is_removed(tmp_path: Path) -> None:
    """The names are from the server's source. Several of these files are whole chunks."""
    chunk = "chunk-000003.000001"
    for name in (
        *("tag.chk", "eventstore.sock", "kurrent.sock", "kurrent.ddb.wal.checkpoint", "kurrent.ddb.wal.recovery"),
        *(f"{chunk}.archive.bkup", f"{chunk}.{TABLE}.tmp", f"write-attempt-{TABLE}.tmp"),
        *(f"{TABLE}.{kind}.tmp" for kind in ("merge.scavenge", "archive", "unmerge")),
        *(f"index/indexmap.{TABLE}.indexmap.tmp", "index/.forceverify", "index/kontext/a/segment"),
        *("kontroller/raft/0", "kontroller-retired-20261007120000/members", "kurrent.ddb.tmp/block"),
        *("kontroller-notes/mine", f"{chunk}.bkup"),
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    assert gate.remove_database(tmp_path) == [f"{chunk}.bkup", "kontroller-notes"]
    assert sorted(os.listdir(tmp_path)) == [f"{chunk}.bkup", "kontroller-notes"]


# ----------------------------------------------------------------------------------------------------------------------
# What each removal of the gate leaves alone: links, mounts, other people's files, and whatever is in use.

CHUNK = "chunk-000000.000000"


def create(directory: Path, *names: str) -> Path:
    for name in names:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).touch()
    return directory


def list_files(directory: Path) -> set[str]:
    return {str(Path(folder, name).relative_to(directory)) for folder, _, names in os.walk(directory) for name in names}


@contextlib.contextmanager
def opened_by_another_process(path: Path, mode: str) -> t.Iterator[int]:
    with path.open(mode) as stream, subprocess.Popen(["/bin/sleep", "60"], stdin=stream) as process:
        try:
            yield process.pid
        finally:
            process.kill()


@pytest.fixture
def mounts(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    points = {"/"}
    monkeypatch.setattr(locations, "read_mount_points", lambda: points)
    return points


@pytest.mark.parametrize(
    ("remove", "used"),
    [
        (gate.remove_backup, "index/indexmap"),
        (gate.remove_backup, f"db/{CHUNK}"),
        (gate.remove_scratch, "index/indexmap"),
        (gate.remove_scratch, f"db/{CHUNK}"),
    ],
)
def test_nothing_is_removed_of_a_copy_that_a_process_reads(tmp_path: Path, remove: t.Any, used: str) -> None:
    create(tmp_path, f"db/{CHUNK}", "index/indexmap")
    with opened_by_another_process(tmp_path / used, "rb"), pytest.raises(DistributionError, match="is used by"):
        remove(tmp_path)
    assert list_files(tmp_path) == {f"db/{CHUNK}", "index/indexmap"}


def test_a_process_with_another_hard_link_counts_only_if_it_writes(tmp_path: Path) -> None:
    data, link = create(tmp_path / "data", CHUNK), tmp_path / CHUNK
    os.link(data / CHUNK, link)
    with opened_by_another_process(link, "r+b"), pytest.raises(DistributionError, match="is used by"):
        gate.remove_database(data)
    with opened_by_another_process(link, "rb"):
        gate.remove_database(data)
    assert list_files(tmp_path) == {CHUNK}


def test_only_a_writer_keeps_a_log_from_being_copied(tmp_path: Path) -> None:
    create(tmp_path, CHUNK, "writer.chk")
    with opened_by_another_process(tmp_path / CHUNK, "rb"):
        gate.require_unwritten(tmp_path)
    with opened_by_another_process(tmp_path / CHUNK, "ab"), pytest.raises(DistributionError, match="is used by"):
        gate.require_unwritten(tmp_path)


def test_only_the_named_files_have_to_be_unused(tmp_path: Path) -> None:
    create(tmp_path, CHUNK, "writer.chk")
    with opened_by_another_process(tmp_path / CHUNK, "rb"):
        gate.require_unused(tmp_path, ["writer.chk"])
        with pytest.raises(DistributionError, match="is used by"):
            gate.require_unused(tmp_path, [CHUNK])


@pytest.mark.parametrize("remove", [gate.remove_backup, gate.remove_database, gate.remove_scratch])
def test_the_target_of_a_link_is_not_removed(tmp_path: Path, remove: t.Any) -> None:
    real = create(tmp_path / "real", CHUNK, f"db/{CHUNK}")
    (tmp_path / "link").symlink_to(real)
    remove(tmp_path / "link")
    assert list_files(real) == {CHUNK, f"db/{CHUNK}"}


def test_a_directory_that_stays_is_emptied_also_through_a_link(tmp_path: Path) -> None:
    real = create(tmp_path / "real", CHUNK)
    (tmp_path / "link").symlink_to(real)
    for path in (tmp_path / "link", real):
        assert gate.remove_database(path, keep_directory=True) == []
        assert os.listdir(real) == []


def test_a_link_among_the_data_is_left_and_named(tmp_path: Path) -> None:
    data, other = create(tmp_path / "data", CHUNK), create(tmp_path / "other", "indexmap")
    (data / "index").symlink_to(other)
    assert gate.remove_database(data) == ["index"]
    assert list_files(other) == {"indexmap"}


def test_other_files_in_a_backup_stay_and_are_named_once(tmp_path: Path) -> None:
    others = ["db/notes.txt", "index/notes.txt"]
    create(tmp_path, f"db/{CHUNK}", "index/indexmap", *others)
    assert gate.remove_backup(tmp_path) == others
    assert list_files(tmp_path) == set(others)


@pytest.mark.parametrize("remove", [gate.remove_scratch, gate.remove_without_database])
def test_a_directory_of_our_own_goes_whatever_its_files_are_called(tmp_path: Path, remove: t.Any) -> None:
    remove(create(tmp_path / "ours", "program", "lib/plugin.dll", "lost+found/part"))
    assert os.listdir(tmp_path) == []


def test_a_missing_directory_has_nothing_to_remove(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(create(tmp_path, CHUNK))
    assert gate.survey(tmp_path / "missing") == ([], [])
    assert gate.remove_database(tmp_path / "missing") == []
    assert list_files(tmp_path) == {CHUNK}


def test_a_survey_removes_not_even_an_empty_directory(tmp_path: Path) -> None:
    (tmp_path / "index").mkdir()
    gate.survey(tmp_path)
    assert (tmp_path / "index").is_dir()


def test_the_only_disk_that_is_entered_is_that_of_the_index(tmp_path: Path, mounts: set[str]) -> None:
    staying = {"kontroller/members", "index/index/indexmap", "index/lost+found/12"}
    create(tmp_path, CHUNK, "index/indexmap", *staying)
    mounts.update(str(tmp_path / name) for name in ("index", "index/index", "kontroller"))
    assert gate.remove_database(tmp_path) == ["index/index", "kontroller"]
    assert list_files(tmp_path) == staying


def test_a_disk_in_a_scratch_directory_is_not_entered(tmp_path: Path, mounts: set[str]) -> None:
    create(tmp_path, CHUNK, "index/indexmap")
    mounts.add(str(tmp_path / "index"))
    gate.remove_scratch(tmp_path)
    assert list_files(tmp_path) == {"index/indexmap"}


def test_software_with_a_disk_below_it_stays_whole(tmp_path: Path, mounts: set[str]) -> None:
    create(tmp_path, "program", "disk/mine")
    mounts.add(str(tmp_path / "disk"))
    with pytest.raises(DistributionError, match="is mounted below"):
        gate.remove_without_database(tmp_path)
    assert list_files(tmp_path) == {"program", "disk/mine"}


def test_only_the_logs_of_nodes_go_and_then_their_directory(tmp_path: Path) -> None:
    logs, others = ["a-node.log", "a-node-err.log.gz"], ["b-node.log/mine", "notes.txt"]
    assert gate.remove_logs(create(tmp_path / "shared", *logs, *others)) == ["b-node.log", "notes.txt"]
    assert list_files(tmp_path / "shared") == set(others)
    assert gate.remove_logs(create(tmp_path / "day", *logs)) == []
    assert os.listdir(tmp_path) == ["shared"]


def test_a_directory_that_cannot_be_removed_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_arguments: object, **_options: object) -> None:
        raise OSError(errno.EROFS, "Read-only file system")

    with monkeypatch.context() as failing:
        failing.setattr(os, "rmdir", fail)
        with pytest.raises(OSError, match="Read-only"):
            gate.remove_database(tmp_path)


def test_each_removal_is_synced_and_that_of_the_checkpoint_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    data, synced = create(tmp_path / "data", "writer.chk", CHUNK, "index/indexmap", "index/mine"), []

    def record(descriptor: int) -> None:
        synced.append((os.readlink(f"/proc/self/fd/{descriptor}"), sorted(os.listdir(descriptor))))

    monkeypatch.setattr(os, "fsync", record)
    gate.survey(data)
    gate.remove_database(data)
    assert synced == [(str(data), [CHUNK, "index"]), (f"{data}/index", ["mine"]), (str(data), ["index"])]
    (data / "index/mine").unlink()
    gate.remove_database(data)
    assert synced[-1] == (str(tmp_path), [])


def test_a_removal_leaves_no_directory_open(tmp_path: Path) -> None:
    gate.remove_database(create(tmp_path / "data", CHUNK, "index/indexmap"))
    gate.remove_logs(create(tmp_path / "day", "a-node.log"))
    assert not [path for _number, path in procfs.list_descriptors(os.getpid()) if path.startswith(f"{tmp_path}/")]


def test_a_controller_without_proc_can_remove_its_copy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mounts: set[str]
) -> None:
    copy = create(tmp_path / "copy", f"db/{CHUNK}")
    mounts.clear()
    with monkeypatch.context() as macos:
        macos.setattr(procfs, "PROC", tmp_path / "proc")
        macos.setattr(os, "readlink", lambda path: pytest.fail(f"there is no {path}"))
        gate.remove_scratch(copy)
    assert not copy.exists()


@pytest.mark.parametrize(("names", "text"), [("edcba", "a, b, c, d, e"), ("fedcba", "a, b, c, d, e and 1 more")])
def test_the_names_that_a_message_leaves_out_are_counted(names: str, text: str) -> None:
    assert gate.list_names(list(names)) == text
