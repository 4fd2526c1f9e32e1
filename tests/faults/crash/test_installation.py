# SPDX-License-Identifier: GPL-3.0-or-later
"""Software is installed whole or not at all, and stays as a task has reported it."""

from __future__ import annotations

import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate, removal
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import archive, installed
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import directories
from tests.faults.crash.changes import check_cuts, check_faults, describe, read
from tests.faults.crash.disks import Disks, Fault

PROGRAM = "kurrentd"
FILES = {PROGRAM: "#!/bin/sh\n", "lib/core.dll": "library"}
OWNER = (12345, 12345) if os.geteuid() == 0 else (-1, -1)


def write_files(directory: Path, files: t.Mapping[str, str]) -> Path:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    return directory


class Installation:
    """One way to install the software, from one disk to another."""

    def __init__(self, disks: Disks, way: str) -> None:
        self.source, self.target = write_files(disks.add("source"), FILES), disks.add("target")
        self.home = self.target / "opt/26.1.0"
        self.run = getattr(self, way)
        self._archive = shutil.make_archive(str(disks.add("archives") / "software"), "zip", self.source)

    def copy(self) -> None:
        installed.copy(self.source, installed.list_files_to_copy(self.source, PROGRAM), self.home, PROGRAM)

    def unpack(self) -> None:
        with archive.open_archive(self._archive) as software:
            installed.unpack(software, self.home, PROGRAM, "sha256:0")

    def install_program(self) -> None:
        installed.install(self.source / PROGRAM, self.home / PROGRAM)

    def look(self) -> object:
        found = {name: it for name, it in describe(self.home).items() if not name.endswith(".new")}
        return found and (found, self.home.stat().st_mode)


@pytest.mark.parametrize("way", ["copy", "unpack", "install_program"])
def test_software_is_whole_or_absent_after_a_cut(disks: Disks, way: str) -> None:
    software = Installation(disks, way)
    check_cuts(disks, software.run, software.look)
    assert read(software.home / PROGRAM) == FILES[PROGRAM]
    assert way == "install_program" or read(software.home / "lib/core.dll") == FILES["lib/core.dll"]


@pytest.mark.parametrize("way", ["copy", "unpack", "install_program"])
def test_a_failed_write_names_the_target(disks: Disks, way: str) -> None:
    software = Installation(disks, way)
    check_faults(disks, software.run, software.look, on=software.target)


@pytest.mark.parametrize(("way", "disk"), [("copy", "source"), ("install_program", "source"), ("unpack", "archives")])
def test_a_failed_read_names_the_source(disks: Disks, way: str, disk: str) -> None:
    software = Installation(disks, way)
    check_faults(disks, software.run, software.look, on=disks.root / disk, faults=[Fault.UNREADABLE])


def test_a_version_is_whole_or_gone_after_a_cut_in_its_removal(disks: Disks) -> None:
    software = Installation(disks, "unpack")
    software.run()

    def remove() -> None:
        installed.clear(software.home.parent)
        if software.home.exists():
            installed.remove(software.home)

    check_cuts(disks, remove, software.look)
    assert not os.listdir(software.home.parent)


def test_a_copy_that_a_cut_has_emptied_under_an_earlier_release_is_made_again(tmp_path: Path, run_module) -> None:
    source, home = write_files(tmp_path / "source", FILES), tmp_path / "opt/26.1.0"
    write_files(home, {**dict.fromkeys(FILES, ""), installed.MARKER: '{"checksum": "copied"}'})
    task = {"home": str(home), "copy_of": str(source), "executable": PROGRAM}
    assert run_module("es_distribution", task, check=True)["changed"]
    assert read(home / PROGRAM) == ""
    assert run_module("es_distribution", task)["changed"]
    assert {name: read(home / name) for name in FILES} == FILES
    assert not run_module("es_distribution", task)["changed"]


def test_an_empty_program_of_the_operator_is_left_alone(tmp_path: Path, run_module) -> None:
    source, home = write_files(tmp_path / "source", FILES), write_files(tmp_path / "own", {PROGRAM: "", "notes": "x"})
    assert not run_module("es_distribution", {"home": str(home), "copy_of": str(source), "executable": PROGRAM})[
        "changed"
    ]
    assert read(home / "notes") == "x"


@pytest.mark.parametrize(
    "make", [lambda path: directories.give(path, OWNER, ()), lambda path: directories.keep(path, OWNER)]
)
def test_directories_keep_their_names_and_owners(disks: Disks, make: t.Callable[[str], None]) -> None:
    path = disks.root / "lib/eventstore"
    check_cuts(disks, lambda: make(str(path)), lambda: describe(disks.root), between=lambda: True)


@pytest.mark.parametrize("foreign", [{}, {"notes.txt": "mine"}, {"index/notes.txt": "mine"}])
def test_no_node_starts_with_half_removed_data(disks: Disks, foreign: dict[str, str]) -> None:
    names = ("writer.chk", "chaser.chk", "chunk-000000.000000", "chunk-000001.000000", "index/indexmap")
    db = write_files(disks.root / "db", {**dict.fromkeys(names, "data"), **foreign})

    def remove() -> None:
        for directory in removal.look([str(db)]):
            removal.remove(directory)

    def look() -> object:
        return sorted(str(path.relative_to(db)) for path in db.rglob("*") if path.is_file())

    check_cuts(disks, remove, look, between=lambda: not (db / "writer.chk").exists())
    assert look() == sorted(foreign)


@pytest.mark.parametrize("foreign", [{}, {"notes.txt": "mine"}])
def test_removed_logs_stay_removed(disks: Disks, foreign: dict[str, str]) -> None:
    day = write_files(disks.root / "2026-01-01", {"10.0.0.1-2113-cluster-node.log": "lines", **foreign})
    check_cuts(disks, lambda: day.exists() and gate.remove_logs(day), lambda: describe(day))
