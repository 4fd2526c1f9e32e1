# SPDX-License-Identifier: GPL-3.0-or-later
"""es_data refuses the directories of a mistaken inventory. Real mounts are in tests/integration/test_es_data.py."""

from __future__ import annotations

import errno
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from tests.doubles.database import Database


def list_paths(directory: Path) -> list[Path]:
    return sorted(directory.rglob("*"))


@pytest.fixture
def mounts(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    points = {"/"}
    monkeypatch.setattr(locations, "read_mount_points", lambda: points)
    return points


@pytest.fixture
def remove(tmp_path: Path, run_module) -> t.Callable[..., dict[str, t.Any]]:
    """Run the module in a directory that has the databases ``own`` and ``other``."""
    for name in ("own", "other"):
        database = Database(tmp_path / name)
        database.write(10)
        database.add_table()

    def run(*names: str, config: str | None = None, check: bool = False) -> dict[str, t.Any]:
        paths = [str(tmp_path / name) for name in names]
        nodes = [{"config": str(tmp_path / config), "data": paths}] if config else []
        return run_module("es_data", {"directories": paths, "nodes": nodes, "state": "absent"}, check=check)

    return run


class Inventory(t.NamedTuple):
    """The ``planned`` directories of a node, those that it is ``configured`` with, and where it has ``run``."""

    planned: str
    configured: str = ""
    run: str = ""

    def deploy(self, root: Path) -> None:
        if self.configured:
            options = zip(("Db", "Index"), self.configured.split())
            (root / "database.yaml").write_text("".join(f"{name}: {root / path}\n" for name, path in options))
        if self.run:
            (root / "database.yaml.data").write_text(f"{root / self.run}\n")


MISTAKES = {
    "no node has used it": (Inventory("other"), "no node of this cluster is known"),
    "configured elsewhere": (Inventory("other", "own"), "the node has them in"),
    "has run elsewhere": (Inventory("other", "other", "own"), "the node has them in"),
    "its own data would stay behind": (Inventory("typo", "own"), "the node has them in"),
    "its own data are gone": (Inventory("other", "gone"), "the node has them in"),
    "index is a database": (Inventory("own other", "own other"), "has another database"),
    "index of another node": (Inventory("own other/index", "own other/index"), "lies in another database"),
    "index configured elsewhere": (Inventory("own fast", "own"), "the node has it in"),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_directories_that_are_not_the_nodes_are_refused(tmp_path: Path, remove, name: str) -> None:
    inventory, reason = MISTAKES[name]
    inventory.deploy(tmp_path)
    before = list_paths(tmp_path)
    result = remove(*inventory.planned.split(), config="database.yaml")
    assert (result["failed"], result["codes"]) == (True, ["other-directory"])
    assert reason in result["msg"]
    assert list_paths(tmp_path) == before


@pytest.mark.parametrize(
    "inventory",
    [
        Inventory("own", "own"),
        Inventory("own", run="own"),
        Inventory("own", "gone", "own"),
        Inventory("own own", "own own"),
        Inventory("own fast", "own fast"),
        Inventory("new"),
        Inventory("new", "gone"),
    ],
    ids=repr,
)
def test_the_nodes_own_directories_are_removed(tmp_path: Path, remove, inventory: Inventory) -> None:
    inventory.deploy(tmp_path)
    planned, other = inventory.planned.split(), list_paths(tmp_path / "other")
    assert not remove(*planned, config="database.yaml").get("failed")
    assert not (tmp_path / planned[0]).exists()
    assert list_paths(tmp_path / "other") == other


def test_a_database_with_an_unreadable_file_still_counts_as_one(tmp_path: Path, remove, monkeypatch) -> None:
    real_open = open

    def fail(path: t.Any, *arguments: t.Any, **options: t.Any) -> t.Any:
        if str(path).endswith("writer.chk"):
            raise OSError(errno.EIO, os.strerror(errno.EIO))
        return real_open(path, *arguments, **options)

    Inventory("typo", "own").deploy(tmp_path)
    monkeypatch.setattr("builtins.open", fail)
    assert remove("typo", config="database.yaml")["codes"] == ["other-directory"]


def test_check_mode_removes_nothing(tmp_path: Path, remove) -> None:
    before = list_paths(tmp_path)
    assert remove("own", check=True)["changed"]
    assert list_paths(tmp_path) == before


def test_nothing_is_removed_if_another_disk_is_mounted_below_one_directory(tmp_path: Path, remove, mounts) -> None:
    mounts.add(f"{tmp_path}/other/photos")
    before = list_paths(tmp_path)
    assert "is mounted below" in remove("own", "other")["msg"]
    assert list_paths(tmp_path) == before


@pytest.mark.parametrize("given", ["own", "link"])
def test_a_mount_point_and_the_target_of_a_link_are_emptied_and_stay(tmp_path: Path, remove, mounts, given) -> None:
    (tmp_path / "link").symlink_to("own")
    if given == "own":
        mounts.add(f"{tmp_path}/own")
    assert remove(given)["kept"] == [str(tmp_path / given)]
    assert os.listdir(tmp_path / "own") == []
    assert not remove(given)["changed"]


@pytest.mark.parametrize("path", ["own", "/", "/.."])
def test_a_relative_path_and_the_root_are_refused(tmp_path: Path, run_module, monkeypatch, path: str) -> None:
    monkeypatch.chdir(tmp_path)
    result = run_module("es_data", {"directories": [path], "state": "absent"}, check=True)
    assert "expected an absolute path" in result["msg"]


def test_nothing_is_removed_while_one_directory_is_in_use(
    tmp_path: Path, remove: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    before = list_paths(tmp_path)
    for used in ("own", "other"):
        monkeypatch.setattr(
            gate, "_find_users", lambda path, _names, used=used: [os.getpid()] * (Path(path).name == used)
        )
        assert "is used by process" in remove("own", "other")["msg"]
        assert list_paths(tmp_path) == before


def test_other_files_stay_and_are_reported(tmp_path: Path, remove: t.Any) -> None:
    (tmp_path / "own/notes.txt").touch()
    result = remove("own")
    assert (result["left"], result["kept"]) == ([f"{tmp_path}/own/notes.txt"], [])
    assert "notes.txt" in result["warnings"][0]
    assert os.listdir(tmp_path / "own") == ["notes.txt"]
    assert not remove("own")["changed"]


def test_an_empty_directory_that_is_named_too_is_removed(tmp_path: Path, remove: t.Any) -> None:
    (tmp_path / "own/fast").mkdir()
    result = remove("own", "own/fast")
    assert (result["left"], result.get("warnings", [])) == ([], [])
    assert not (tmp_path / "own").exists()


@pytest.mark.parametrize("days", [0, 30])
def test_an_age_without_content_logs_does_not_remove_the_database(tmp_path: Path, run_module: t.Any, days: int) -> None:
    (tmp_path / "writer.chk").touch()
    assert (
        "for logs only"
        in run_module("es_data", {"directories": [str(tmp_path)], "days": days, "state": "absent"})["msg"]
    )
    assert (tmp_path / "writer.chk").exists()


@pytest.mark.parametrize(
    ("days", "check", "removed"), [(30, False, "2020-01-01"), (30, True, None), (None, False, "."), (None, True, None)]
)
def test_only_the_requested_logs_are_removed(
    tmp_path: Path, run_module: t.Any, days: int | None, check: bool, removed: str | None
) -> None:
    log = tmp_path / "log"
    for name in (".", "2020-01-01", "2020-01-02"):
        (log / name).mkdir()
        (log / name / "a-node.log").touch()
        (log / name / "writer.chk").touch()
    os.utime(log / "2020-01-01", (0, 0))
    before = set(list_paths(log))
    task = {"directories": [str(log), str(tmp_path / "typo")], "content": "logs", "days": days, "state": "absent"}
    warnings = "".join(run_module("es_data", task, check=check)["warnings"])
    assert before - set(list_paths(log)) == ({log / removed / "a-node.log"} if removed else set())
    assert "writer.chk" in warnings
    assert ("typo cannot be read" in warnings) == bool(days)
