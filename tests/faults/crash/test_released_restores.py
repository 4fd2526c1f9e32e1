# SPDX-License-Identifier: GPL-3.0-or-later
"""The code of an earlier release is killed after each file operation of a restore, and today's code finishes it."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from tests.doubles.node_files import NodeFiles, read_content
from tests.doubles.restores import HOSTS, Cluster
from tests.faults.crash.disks import Disks
from tests.faults.crash.released_restore import BACKUP, VERSION
from tests.support import releases

QUICK_STEP = 23  # the quick set has only the state after every 23rd operation


class Scene:
    """Three nodes that have written two events since their backups. ``cut``: the position at which these end."""

    def __init__(self, disks: Disks, monkeypatch: pytest.MonkeyPatch) -> None:
        self._disks, self._scratch = disks, disks.root.parent
        self.cluster, self._files = Cluster(disks.root, monkeypatch), NodeFiles(self._scratch / "log")
        self.restored, self.cut = self._files.write(3), self._files.writer.position
        self._continued = self._files.writer.fork(self._scratch / "continued")
        for host, db in self.cluster.db.items():
            shutil.copytree(self._files.db, db, dirs_exist_ok=True)
            history_marker.record(
                self.cluster.locate_config(host), str(db), history_marker.make_mark("original", VERSION)
            )
            backups = self.cluster.open_store(host)
            backups.create()
            backup = backup_manifest.Backup("orders", "es1/database", VERSION, BACKUP[:16], history="original")
            node_copy.fill(backups, backup, str(db), str(db / "index"), None, lambda: None)
        self.old = self._files.write(2)
        self._continued.elect()
        self._continued.write(b"event-since")
        for db in self.cluster.db.values():
            shutil.rmtree(db / "index")
            self._replace_files(self._files.db, db)

    @staticmethod
    def _replace_files(source: Path, db: Path) -> None:
        for path in source.iterdir():
            if path.is_file():
                (db / path.name).unlink(missing_ok=True)  # it may be linked
        shutil.copytree(source, db, dirs_exist_ok=True)

    def interrupt(self, release: str, code: Path, *point: str) -> t.Iterator[None]:
        """Run the restore of a release. Then put each state that a kill could have left in place, and yield."""
        root, states = self._disks.root, self._scratch / "states"
        states.mkdir()
        step = 1 if self._disks.is_full else QUICK_STEP
        arguments = [release, str(root), str(states), str(step), *point]
        command = [sys.executable, "-m", "tests.faults.crash.released_restore", *arguments]
        subprocess.run(command, cwd=releases.ROOT, env={**os.environ, "PYTHONPATH": str(code)}, check=True)
        operations = (states / "operations").read_text().splitlines()
        assert sum("writer.chk" in line and "before-restore-" in line for line in operations) >= len(HOSTS)
        for line in operations[::step]:
            shutil.rmtree(root)
            (states / line.split()[0]).rename(root)
            self._disks.situation = f"{release} was killed after operation {line}"
            self._disks.crash_states += 1
            yield

    def list_histories(self) -> set[str]:
        """Return the histories of the nodes' data, with "" for data that have no marker."""
        return {mark.history if (mark := history_marker.read_mark(str(db))) else "" for db in self.cluster.db.values()}

    def is_unfinished(self) -> bool:
        return any(self._disks.root.glob("es?/node.yaml.restore"))

    def start_and_write(self) -> None:
        """Do what the nodes do once all have been restored and started."""
        for db in self.cluster.db.values():
            self._replace_files(self._continued.close(), db)

    def check_finished(self, *, has_written: bool) -> None:
        (history,) = self.list_histories()
        assert history not in ("", "original")
        assert not self.is_unfinished()
        log = read_content(self._continued.close()).log if has_written else self.restored.log
        for db in self.cluster.db.values():
            assert read_content(db) == (log, self.restored.indexed)
            asides = [aside for aside in db.glob("before-restore-*") if (aside / "writer.chk").exists()]
            assert self.old in [read_content(aside, db / "index" / aside.name) for aside in asides]
            assert not [*db.glob(".restore-*/chunk-*"), *db.glob("index/.restore-*/*")]


@pytest.fixture(scope="module")
def code(release: str, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The collection of a release, which its tests share so that it is compiled once."""
    folder = tmp_path_factory.mktemp("release")
    releases.write_collection(release, folder)
    return folder


@pytest.mark.parametrize("to_point", [False, True], ids=["backup", "point"])
@pytest.mark.parametrize("release", ["2.3.0", "2.4.0", "2.5.0", "2.6.0", "2.7.0"], scope="module")
def test_it_is_finished(
    disks: Disks, monkeypatch: pytest.MonkeyPatch, release: str, code: Path, to_point: bool
) -> None:
    scene = Scene(disks, monkeypatch)
    asked = {"until": str(scene.cut)} if to_point else {"backup": BACKUP}
    for _state in scene.interrupt(release, code, *([asked["until"]] if to_point else [])):
        is_replaced = not scene.list_histories() & {"", "original"}
        if is_replaced:
            scene.start_and_write()
        if is_replaced and not scene.is_unfinished():
            with pytest.raises(TaskFailure, match="that restore has finished"):
                scene.cluster.restore(**asked)
        else:
            scene.cluster.restore(**asked)
        scene.check_finished(has_written=is_replaced)
