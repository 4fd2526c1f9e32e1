# SPDX-License-Identifier: GPL-3.0-or-later
"""A packed module is used again only if Ansible would pack the same one."""

from __future__ import annotations

import os
import sys
import tempfile
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.packed_modules import PackedModules

NAME = "es_data-ZIP_DEFLATED"


class Controller:
    """Packs a module as Ansible does: only if the directory of the run lacks it."""

    def __init__(self, root: Path) -> None:
        self.root, self.source, self.kept = root, root / "sources/database/gate.py", root / "kept"
        self.source.parent.mkdir(parents=True)
        self.source.write_text("old")
        self.packings = 0

    def run(self, meanwhile: t.Callable[[], None] = lambda: None) -> str:
        packed = Path(tempfile.mkdtemp(dir=self.root), NAME)
        sources = [self.root / "sources", self.root / "absent"]
        with PackedModules(packed.parent, self.kept, sources, time.time_ns()).reuse("es_data"):
            if not packed.exists():
                self.packings += 1
                packed.write_text(self.source.read_text())
                for suffix in (".lock", "-part"):
                    Path(f"{packed}{suffix}").touch()
            meanwhile()
        return packed.read_text()

    def upgrade(self) -> None:
        """Replace the source, keeping its size and its modification time."""
        began, before = time.time_ns(), self.source.stat()
        while self.source.stat().st_ctime_ns <= began:  # the clock of files is coarse
            self.source.write_text("new")
            os.utime(self.source, ns=(before.st_atime_ns, before.st_mtime_ns))


@pytest.fixture
def controller(tmp_path: Path) -> Controller:
    return Controller(tmp_path)


def test_a_module_is_packed_once_for_each_version_of_its_sources(controller: Controller) -> None:
    assert (controller.run(), controller.run(), controller.packings) == ("old", "old", 1)
    controller.upgrade()
    assert (controller.run(), controller.run(), controller.packings) == ("new", "new", 2)
    assert os.listdir(controller.kept) == [NAME]


def test_an_upgrade_during_a_run_does_not_preserve_the_old_code(controller: Controller) -> None:
    assert (controller.run(meanwhile=controller.upgrade), controller.run()) == ("old", "new")


def test_a_tree_that_is_moved_into_place_during_a_run_does_not_get_the_old_code(controller: Controller) -> None:
    prepared = Controller(controller.root / "prepared")
    prepared.upgrade()

    def switch() -> None:
        controller.source.parent.rename(controller.root / "former")
        prepared.source.parent.rename(controller.source.parent)

    assert (controller.run(meanwhile=switch), controller.run()) == ("old", "new")


@pytest.mark.parametrize("size", [0, 20, 32, 34])
def test_a_torn_file_is_replaced(controller: Controller, size: int) -> None:
    controller.run()
    os.truncate(controller.kept / NAME, size)
    assert (controller.run(), controller.run(), controller.packings) == ("old", "old", 2)


def test_an_unwritable_installation_packs_in_each_run(controller: Controller) -> None:
    controller.kept.touch()
    assert (controller.run(), controller.run(), controller.packings) == ("old", "old", 2)


def test_nothing_is_kept_if_python_keeps_nothing(controller: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    assert (controller.run(), controller.kept.exists()) == ("old", False)


def test_a_module_is_not_kept_if_a_source_is_as_new_as_the_run(controller: Controller, monkeypatch) -> None:
    controller.source.with_name("other.py").touch()
    controller.upgrade()
    monkeypatch.setattr(time, "time_ns", lambda: controller.source.stat().st_ctime_ns)
    assert (controller.run(), controller.kept.exists()) == ("new", False)


def test_a_module_that_an_earlier_task_has_packed_is_not_kept(controller: Controller) -> None:
    (controller.root / NAME).write_text("of unknown sources")
    with PackedModules(controller.root, controller.kept, [], time.time_ns()).reuse("es_data"):
        pass
    assert not controller.kept.exists()


def test_a_current_module_is_not_written_again(controller: Controller) -> None:
    controller.source.with_name("README.md").touch()
    controller.kept /= "modules"
    controller.run()
    os.utime(controller.kept / NAME, (1, 1))
    assert (controller.run(), (controller.kept / NAME).stat().st_mtime) == ("old", 1)


def test_a_module_is_not_kept_if_a_source_has_vanished_meanwhile(controller: Controller) -> None:
    assert (controller.run(meanwhile=controller.source.unlink), controller.kept.exists()) == ("old", False)


def test_an_upgrade_of_any_source_since_the_run_began_keeps_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sources: t.Any = [SimpleNamespace(changed_ns=at) for at in (1, 3, 1)]
    monkeypatch.setattr(PackedModules, "_list_sources", lambda _packed: sources)
    (tmp_path / "kept").mkdir()
    (tmp_path / NAME).write_text("old")
    PackedModules(tmp_path, tmp_path / "kept", [], 2)._keep("es_data", sources)
    assert not list((tmp_path / "kept").iterdir())
