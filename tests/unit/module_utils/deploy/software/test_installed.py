# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy of installed software, from a source that is not as expected."""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import stat
import subprocess
import typing as t
import zipfile
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import installed, task
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import Archive, open_archive
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from tests.unit.module_utils.service.running.test_process_tree import Processes

CHECKSUM = "sha256:" + 64 * "a"


@pytest.fixture
def archive(tmp_path: Path) -> t.Iterator[Archive]:
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as file:
        file.writestr("top/eventstored", "program")
        file.writestr("top/web/index.html", "page")
    with open_archive(str(tmp_path / "a.zip")) as opened:
        yield opened


def make_version(home: Path, *, age: int = 0) -> Path:
    """A version as this collection leaves it behind."""
    home.mkdir(parents=True)
    (home / "eventstored").write_text("program")
    (home / ".es_distribution.json").write_text(json.dumps({"checksum": CHECKSUM}))
    os.utime(home / ".es_distribution.json", (1_000_000 - age, 1_000_000 - age))
    return home


def unpack(archive: Archive, home: Path) -> None:
    installed.unpack(archive, home, "eventstored", CHECKSUM)


def test_unpacked_is_complete_and_executable(tmp_path: Path, archive: Archive) -> None:
    home = tmp_path / "deep" / "3.4.0"
    assert not installed.is_complete(home, "eventstored", CHECKSUM)
    unpack(archive, home)
    assert installed.is_complete(home, "eventstored", CHECKSUM)
    assert os.listdir(home.parent) == ["3.4.0"]
    # A zip that zipfile writes from a text has mode 0600, like one from Windows.
    assert os.access(home / "eventstored", os.X_OK)


def test_an_empty_directory_is_taken(tmp_path: Path, archive: Archive) -> None:
    home = tmp_path / "3.4.0"
    home.mkdir()
    unpack(archive, home)
    assert (home / "eventstored").read_text() == "program"


def test_without_an_archive_the_program_has_to_be_there(tmp_path: Path) -> None:
    (tmp_path / "eventstored").touch()
    assert installed.is_complete(tmp_path, "eventstored", None)
    with pytest.raises(DistributionError, match=r"other is missing\. Set an archive"):
        installed.is_complete(tmp_path, "other", None)


def test_refuses_a_directory_of_somebody_else(tmp_path: Path) -> None:
    (tmp_path / "eventstored").touch()
    with pytest.raises(DistributionError, match="found none that is known"):
        installed.is_complete(tmp_path, "eventstored", CHECKSUM)


def test_refuses_another_archive_of_the_version(tmp_path: Path) -> None:
    home = make_version(tmp_path / "3.4.0")
    other = "sha256:" + 64 * "b"
    with pytest.raises(DistributionError, match=f"expected {other}, found {CHECKSUM}"):
        installed.is_complete(home, "eventstored", other)


def test_refuses_a_version_that_has_lost_its_program(tmp_path: Path) -> None:
    home = make_version(tmp_path / "3.4.0")
    (home / "eventstored").unlink()
    with pytest.raises(DistributionError, match="eventstored is missing"):
        installed.is_complete(home, "eventstored", CHECKSUM)


@pytest.mark.parametrize("marker", ["", "{", "[]", "{}", "null"])
def test_refuses_a_damaged_marker(tmp_path: Path, marker: str) -> None:
    home = make_version(tmp_path / "3.4.0")
    (home / ".es_distribution.json").write_text(marker)
    with pytest.raises(DistributionError, match="is corrupt"):
        installed.is_complete(home, "eventstored", CHECKSUM)


@pytest.mark.parametrize("failure", [KeyboardInterrupt, OSError(28, "No space left on device")])
def test_a_failed_unpack_leaves_nothing(
    tmp_path: Path, archive: Archive, failure: BaseException, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*_arguments: object) -> None:
        raise failure

    monkeypatch.setattr(os, "fsync", fail)
    home = tmp_path / "versions" / "3.4.0"
    with pytest.raises(DistributionError if isinstance(failure, OSError) else KeyboardInterrupt):
        unpack(archive, home)
    assert os.listdir(home.parent) == []


def test_a_killed_unpack_leaves_nothing_that_looks_complete(tmp_path: Path, archive: Archive) -> None:
    home = tmp_path / "versions" / "3.4.0"
    pid = os.fork()
    if pid == 0:
        archive.unpack = lambda directory: (directory / "eventstored").touch() or os.kill(os.getpid(), 9)  # type: ignore[method-assign, func-returns-value]
        unpack(archive, home)
    assert os.WTERMSIG(os.waitpid(pid, 0)[1]) == 9
    assert not installed.is_complete(home, "eventstored", CHECKSUM)
    assert installed.list_versions(home.parent) == []
    left = installed.list_leftovers(home.parent)
    assert [path.name for path in left] == os.listdir(home.parent)
    assert len(left) == 1
    installed.clear(home.parent)
    assert os.listdir(home.parent) == []


def test_the_next_run_needs_no_clearing(tmp_path: Path, archive: Archive) -> None:
    left = tmp_path / "versions" / ".es_distribution-3.4.0"
    left.mkdir(parents=True)
    (left / "eventstored").write_text("half")
    unpack(archive, tmp_path / "versions" / "3.4.0")
    assert (tmp_path / "versions/3.4.0/eventstored").read_text() == "program"
    assert os.listdir(tmp_path / "versions") == ["3.4.0"]


def test_one_run_at_a_time(tmp_path: Path, archive: Archive) -> None:
    """The second of two runs on one machine waits, and finds the work done."""
    parent = tmp_path / "versions"
    parent.mkdir()
    home = parent / "3.4.0"
    holder = subprocess.Popen(
        ["flock", "--exclusive", str(parent), "sh", "-c", "echo held; read line"],  # noqa: S607
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )
    try:
        assert holder.stdout
        holder.stdout.readline()
        pid = os.fork()
        if pid == 0:
            unpack(archive, home)
            os._exit(0)
        assert os.waitpid(pid, os.WNOHANG) == (0, 0)
        make_version(home)
    finally:
        holder.communicate(b"\n")
    assert os.waitpid(pid, 0)[1] == 0
    assert not (home / "web").exists()


def test_refuses_what_does_not_fit(tmp_path: Path, archive: Archive, monkeypatch: pytest.MonkeyPatch) -> None:
    free = archive.size - 1
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: shutil._ntuple_diskusage(10, 10, free))  # type: ignore[attr-defined]
    with pytest.raises(DistributionError, match=f"unpacks to {archive.size} bytes, but {free} are free"):
        unpack(archive, tmp_path / "versions" / "3.4.0")
    assert not (tmp_path / "versions").exists()


@pytest.mark.parametrize(
    ("keep", "gone"),
    [(0, []), (1, ["4.0.0", "3.0.0", "3.1.0"]), (2, ["4.0.0", "3.0.0"]), (3, ["4.0.0"]), (4, []), (9, [])],
)
def test_the_oldest_are_superfluous(tmp_path: Path, keep: int, gone: list[str]) -> None:
    """The age counts, not the number; somebody else's directory never does."""
    make_version(tmp_path / "4.0.0", age=300)
    make_version(tmp_path / "3.0.0", age=200)
    make_version(tmp_path / "3.1.0", age=100)
    home = make_version(tmp_path / "3.4.0", age=400)
    (tmp_path / "2.0.0").mkdir()
    (tmp_path / "2.0.0" / "eventstored").touch()
    assert [path.name for path in installed.find_superfluous(home, keep)] == gone


def users_of(directory: Path) -> list[int]:
    """For a moment a process that was started has no command line yet."""
    return wait_until(lambda: installed.find_users(directory), bool, timeout_s=10).last


@pytest.mark.parametrize(
    ("argv", "directory"),
    [
        (["{used}/sleep", "60"], "/"),
        (["sh", "-c", "read line", "{used}/eventstored"], "/"),
        (["sh", "-c", "read line"], "{used}"),
    ],
    ids=["program", "argument", "working directory"],
)
def test_what_a_process_uses_stays(tmp_path: Path, argv: list[str], directory: str) -> None:
    used = make_version(tmp_path / "3.0.0", age=100)
    home = make_version(tmp_path / "3.4.0")
    shutil.copy("/bin/sleep", used)
    process = subprocess.Popen(
        [word.format(used=used) for word in argv], cwd=directory.format(used=used), stdin=subprocess.PIPE
    )
    try:
        assert users_of(used) == [process.pid]
        assert installed.find_superfluous(home, 1) == []
        with pytest.raises(DistributionError, match=f"is used by process {process.pid} "):
            installed.is_removable(used)
        assert installed.is_removable(used, is_dry_run=True)
    finally:
        process.kill()
        process.communicate()
    assert installed.find_superfluous(home, 1) == [used]
    assert installed.is_removable(used)


def test_a_name_that_only_begins_alike_is_not_used(tmp_path: Path) -> None:
    make_version(tmp_path / "3.4.0")
    other = make_version(tmp_path / "3.4.0-rc1")
    process = subprocess.Popen(["sh", "-c", "read line", str(other / "eventstored")], stdin=subprocess.PIPE)  # noqa: S607
    try:
        assert users_of(other) == [process.pid]
        assert installed.find_users(tmp_path / "3.4.0") == []
    finally:
        process.communicate(b"\n")


def test_a_link_of_the_operator_in_place_of_a_version_stays(tmp_path: Path) -> None:
    target = make_version(tmp_path / "disk" / "3.4.0")
    (tmp_path / "opt").mkdir()
    home = tmp_path / "opt" / "3.4.0"
    home.symlink_to(target)
    assert installed.list_versions(home.parent) == []
    assert not installed.is_removable(home)


def test_only_own_versions_are_removable(tmp_path: Path) -> None:
    (tmp_path / "3.4.0").mkdir()
    (tmp_path / "3.4.0" / "eventstored").touch()
    assert not installed.is_removable(tmp_path / "3.4.0")
    assert not installed.is_removable(tmp_path / "absent")
    installed.remove(make_version(tmp_path / "3.3.0"))
    assert os.listdir(tmp_path) == ["3.4.0"]


@pytest.mark.parametrize(
    ("unit", "line", "is_named"),
    [
        ("es-orders-database.service", "ExecStart={home}/eventstored --config /etc/a.yaml", True),
        ("es-orders.service", 'ExecStart=/usr/bin/python3 /opt/m.pyz --node-executable "{home}/eventstored"', True),
        ("eventstore.service.d/own.conf", "ExecStart=/usr/bin/env \\\n  {home}/eventstored", True),
        ("a.service", "ExecStartPre=/bin/true\nExecStart={home}/eventstored\nExecStop=/bin/true", True),
        ("a.service", "# ExecStart={home}/eventstored", False),
        ("a.service", "ExecStart={home}0/eventstored", False),
        ("a.service", "ExecStart=/srv{home}/eventstored", False),
    ],
)
def test_a_version_that_a_stopped_service_names_stays(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unit: str, line: str, is_named: bool
) -> None:
    old, new = make_version(tmp_path / "opt/3.4.0", age=10), make_version(tmp_path / "opt/4.1.4")
    monkeypatch.setattr(installed, "UNITS", tmp_path / "units")
    path = tmp_path / "units" / unit
    path.parent.mkdir(parents=True)
    path.write_text(f"[Service]\n{line.format(home=old)}\n")
    assert installed.find_superfluous(new, 1) == ([] if is_named else [old])

    warnings: list[str] = []
    params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()} | {
        "home": str(old),
        "state": "absent",
    }
    result = task.run(t.cast("t.Any", SimpleNamespace(params=params, check_mode=False, warn=warnings.append)))
    assert (result["changed"], old.exists()) == (not is_named, is_named)
    assert [unit.partition(".d/")[0] in warning for warning in warnings] == ([True] if is_named else [])


def test_a_copy_has_the_mode_but_not_the_extended_attributes_of_its_source(tmp_path: Path) -> None:
    """An SELinux label is such an attribute, which only root may set."""
    source = tmp_path / "srv"
    source.mkdir()
    for name in ("eventstored", "helper"):
        (source / name).touch()
        (source / name).chmod(0o755)
    try:
        os.setxattr(source / "eventstored", "user.label", b"var_t")
    except OSError:
        pytest.skip("this file system has no extended attributes")
    home = tmp_path / "opt/24.10.14"
    installed.copy(source, installed.list_files_to_copy(source, "eventstored"), home, "eventstored")
    assert "user.label" not in os.listxattr(home / "eventstored")
    assert (home / "helper").stat().st_mode & 0o777 == 0o755


def test_removing_a_running_version_fails_unless_it_is_to_be_kept(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    home = make_version(tmp_path / "opt/3.4.0")
    monkeypatch.setattr(installed, "UNITS", tmp_path)
    (tmp_path / "es-bills.service").write_text(f"[Service]\nExecStart={home}/eventstored\n")
    warnings: list[str] = []
    params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()}
    params |= {"home": str(home), "state": "absent"}
    module: t.Any = SimpleNamespace(params=params, check_mode=False, warn=warnings.append)
    with subprocess.Popen(["/bin/cat"], cwd=home, stdin=subprocess.PIPE) as user:
        with pytest.raises(DistributionError, match=f"used by process {user.pid}"):
            task.run(module)
        params["keep_shared"] = True
        assert not task.run(module)["changed"]
    assert home.exists()
    assert len(warnings) == 1


def test_a_version_with_a_database_in_it_stays_in_its_place(tmp_path: Path) -> None:
    old, new = make_version(tmp_path / "3.0.0", age=10), make_version(tmp_path / "3.4.0")
    (old / "data").mkdir()
    (old / "data/writer.chk").touch()
    assert installed.find_superfluous(new, 1) == []
    for act in (installed.is_removable, installed.remove):
        with pytest.raises(DistributionError, match="expected no database"):
            act(old)
    assert (old / "data/writer.chk").exists()


def test_a_mounted_version_is_neither_removed_nor_copied_again(tmp_path: Path) -> None:
    home = make_version(tmp_path / "3.4.0")
    (home / "eventstored").write_text("")
    (home / ".es_distribution.json").write_text('{"checksum": "copied"}')
    assert installed.is_emptied(home, "eventstored")
    with mock.patch.object(locations, "read_mount_points", return_value={str(home)}):
        assert not installed.is_emptied(home, "eventstored")
        assert not installed.is_removable(home)


def test_the_rest_of_an_interrupted_removal_is_no_version_and_no_obstacle(tmp_path: Path) -> None:
    make_version(tmp_path / ".es_distribution-3.4.0")
    assert installed.list_versions(tmp_path) == []
    installed.remove(make_version(tmp_path / "3.4.0"))
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize("started_as", ["disk", "link"])
def test_a_process_is_found_under_both_names_of_a_directory(tmp_path: Path, started_as: str) -> None:
    (tmp_path / "link").symlink_to("disk")
    with mock.patch.multiple(
        procfs, all_pids=lambda: [os.getpid()], command_line=lambda _pid: [f"{tmp_path}/{started_as}/3.4.0/eventstored"]
    ):
        assert installed.find_users(tmp_path / "link/3.4.0") == [os.getpid()]


def test_a_version_is_unpacked_in_private_and_under_a_lock(tmp_path: Path) -> None:
    def fill(directory: Path) -> None:
        assert directory.stat().st_mode & 0o777 == 0o700
        (directory / "eventstored").touch(0o600)
        descriptor = os.open(tmp_path, os.O_RDONLY)
        with pytest.raises(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
        os.close(descriptor)

    unpack(mock.Mock(size=0, unpack=fill), tmp_path / "3.4.0")
    assert (tmp_path / "3.4.0/eventstored").stat().st_mode & 0o777 == 0o755


def test_a_half_unpacked_version_is_removed_at_once(tmp_path: Path) -> None:
    with pytest.raises(KeyboardInterrupt):
        unpack(mock.Mock(size=0, unpack=mock.Mock(side_effect=KeyboardInterrupt)), tmp_path / "3.4.0")
    assert os.listdir(tmp_path) == []


def test_a_file_in_the_place_of_a_version_is_refused(tmp_path: Path) -> None:
    (tmp_path / "3.4.0").touch()
    with pytest.raises(DistributionError, match="is no directory"):
        installed.is_complete(tmp_path / "3.4.0", "eventstored", CHECKSUM)


def test_without_a_checksum_only_the_program_counts(tmp_path: Path) -> None:
    home = tmp_path / "3.4.0"
    with pytest.raises(DistributionError, match="eventstored is missing"):
        installed.is_complete(home, "eventstored", None)
    (make_version(home) / ".es_distribution.json").write_text("corrupt")
    assert installed.is_complete(home, "eventstored", None)
    assert installed.is_whole(str(home), "eventstored", None, has_program=True, is_free=False, found=CHECKSUM)


def test_an_archive_that_just_fits_is_accepted() -> None:
    installed.require_room(10, 10, where="/opt")


@pytest.mark.parametrize(
    ("name", "copied"), [("server", {"eventstored", "web/js/app.js"}), ("bin", {"eventstored", "libjs1.so"})]
)
def test_a_copy_has_neither_data_nor_other_programs(tmp_path: Path, name: str, copied: set[str]) -> None:
    source, home = tmp_path / name, tmp_path / "opt/5.0.11"
    with pytest.raises(DistributionError, match="eventstored is not there"):
        installed.list_files_to_copy(source, "eventstored")
    for file in ("eventstored", "web/js/app.js", "db/writer.chk", "db/chunk-0", "db/index/table", "../lib/libjs1.so"):
        (source / file).parent.mkdir(parents=True, exist_ok=True)
        (source / file).touch()
    os.mknod(source / "socket", stat.S_IFSOCK)
    installed.copy(source, installed.list_files_to_copy(source, "eventstored"), home, "eventstored")
    assert {str(path.relative_to(home)) for path in home.rglob("[!.]*") if path.is_file()} == copied
    assert home.stat().st_mode & 0o777 == 0o755


def test_a_program_replaces_what_a_killed_installation_has_left(tmp_path: Path) -> None:
    for name in ("source", ".manager.0.new"):
        (tmp_path / name).touch()
    installed.install(tmp_path / "source", tmp_path / "manager")
    assert sorted(os.listdir(tmp_path)) == ["manager", "source"]


def test_data_are_not_copied_wherever_the_checkpoint_is_listed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "eventstored").touch()
    listing = [(tmp_path, ["db"], ["eventstored"]), (tmp_path / "db", [], ["chunk-0", "writer.chk", "chunk-1"])]
    monkeypatch.setattr(os, "walk", lambda _source: listing)
    assert installed.list_files_to_copy(tmp_path, "eventstored") == [tmp_path / "eventstored"]


def test_a_version_is_in_use_under_its_link_and_under_its_real_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    processes = Processes(monkeypatch)
    (tmp_path / "link").symlink_to("real")
    processes.add(2, tmp_path / "link/eventstored")
    processes.add(3, tmp_path / "real/eventstored")
    assert installed.find_users(tmp_path / "link") == [2, 3]


PROGRAM = "eventstored"


@pytest.fixture
def source(tmp_path: Path) -> Path:
    (tmp_path / "package").mkdir()
    (tmp_path / "package" / PROGRAM).write_text("program")
    return tmp_path / "package"


def test_a_pipe_is_not_copied_as_reading_it_would_never_end(source: Path) -> None:
    os.mkfifo(source / "clr-debug-pipe")
    assert installed.list_files_to_copy(source, PROGRAM) == [source / PROGRAM]


@pytest.mark.parametrize("given", ["opt/24.10.4", "link"])
def test_an_emptied_copy_that_is_named_as_its_own_source_stays(tmp_path, source: Path, run_module, given: str) -> None:
    home = tmp_path / "opt/24.10.4"
    task = {"home": str(home), "executable": PROGRAM}
    assert run_module("es_distribution", {**task, "copy_of": str(source)})["changed"]
    (tmp_path / "link").symlink_to(home)
    (home / PROGRAM).write_text("")
    (home / "plugin.dll").write_text("mine")
    result = run_module("es_distribution", {**task, "copy_of": str(tmp_path / given)})
    assert (home / "plugin.dll").read_text() == "mine"
    assert f"{PROGRAM} is empty" in result["msg"]
