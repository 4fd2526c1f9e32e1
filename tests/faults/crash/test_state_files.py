# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds, marks, fences, configurations, certificates and notes are old or new, and stay as a task has reported them."""

from __future__ import annotations

import os
import subprocess
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed as certificates
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import journal
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence import record as fence
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import inspection
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining.upgrade import StagedFiles
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificate_folder
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import inspect
from tests.faults.crash.changes import check_cuts, check_faults, describe, read
from tests.faults.crash.disks import Action, Disks, Fault

OLD, NEW = (history_marker.make_mark(history, "26.1.0") for history in ("original", "night@20260102T000000Z"))
FENCE: fence.Fence = {
    **{"number": 1, "kind": "port", "value": "2114", "time": "20260102T000000Z", "against": {}},
    **{"name": "", "former_names": [], "former_ports": []},
}


@pytest.fixture
def etc(disks: Disks) -> Path:
    return disks.add("etc")


@pytest.fixture
def config(etc: Path) -> str:
    return str(etc / "database.yaml")


# The name of a file -> functions of the configuration's path that write and remove it.
NOTES: dict[str, tuple[t.Callable[[str], None], t.Callable[[str], None]]] = {
    "database.yaml.hold": (lambda config: holds.acquire(config, "restore", "ann"), holds.release),
    "database.yaml.restore": (
        lambda config: holds.note_restore(config, NEW.history),
        lambda config: holds.note_restore(config, ""),
    ),
    "database.yaml.data": (
        lambda config: history_marker.note_directory(config, "/data"),
        history_marker.forget_directory,
    ),
    "fence.json": (
        lambda config: fence.write_fence(os.path.dirname(config), FENCE),
        lambda config: fence.write_fence(os.path.dirname(config), None),
    ),
}


@pytest.mark.parametrize("name", NOTES)
def test_a_note_is_written_and_removed_for_good(disks: Disks, etc: Path, config: str, name: str) -> None:
    write, remove = NOTES[name]

    def look() -> int | None:  # a hold has the time of day, so two runs agree only on the length
        return (etc / name).stat().st_size if (etc / name).exists() else None

    check_faults(disks, lambda: write(config), look, on=etc)
    check_cuts(disks, lambda: write(config), look)
    check_faults(disks, lambda: remove(config), look, on=etc, faults=[Fault.UNWRITABLE])
    check_cuts(disks, lambda: remove(config), look)
    assert not (etc / name).exists()


def test_a_removal_by_a_run_that_was_killed_is_made_durable_by_the_next(disks: Disks, config: str) -> None:
    holds.acquire(config, "restore", "ann")

    def release_twice() -> None:
        holds.locate_hold(config).unlink(missing_ok=True)
        holds.release(config)

    check_cuts(disks, release_twice, lambda: holds.read_hold(config))


def test_a_file_that_is_moved_to_another_directory_stays_there(disks: Disks) -> None:
    source, target = disks.root / "old/file", disks.root / "new/file"
    for path in (source, target):
        path.parent.mkdir()
    source.write_text("text")
    check_cuts(disks, lambda: source.exists() and atomic.rename(source, target), lambda: describe(disks.root))


def make_node(disks: Disks, config: str) -> str:
    db = disks.add("data")
    (db / "writer.chk").write_bytes(bytes(8))
    history_marker.note_directory(config, str(db))
    return str(db)


def may_boot(config: str) -> bool:
    """Ask the check of the unit, and that of the built-in manager."""
    is_allowed = subprocess.run(boot.make_check(config), capture_output=True, check=False).returncode == 0
    assert is_allowed == (not boot.find_obstacle(config))
    return is_allowed


@pytest.mark.parametrize("had_mark", [True, False])
def test_a_new_mark_never_keeps_a_node_from_booting(disks: Disks, config: str, had_mark: bool) -> None:
    db = make_node(disks, config)
    if had_mark:
        history_marker.record(config, db, OLD)

    def look() -> object:
        assert may_boot(config)
        return history_marker.read_mark(db)

    for disk in (Path(db), Path(config).parent):
        check_faults(disks, lambda: history_marker.record(config, db, NEW), look, on=disk)
    check_cuts(disks, lambda: history_marker.record(config, db, NEW), look)
    assert read(history_marker.locate_marks_note(config)) == NEW.line


def test_restored_data_that_have_their_mark_may_boot(disks: Disks, config: str) -> None:
    """A second run of the restore takes the mark for the end of its work on this node."""
    db = make_node(disks, config)
    history_marker.locate_marks_note(config).write_text(OLD.line)
    check_cuts(
        disks, lambda: history_marker.record(config, db, NEW), lambda: (history_marker.read_mark(db), may_boot(config))
    )
    assert may_boot(config)


def test_the_result_of_a_verification_is_old_or_new(disks: Disks) -> None:
    last_verification.write_note(disks.root, "last-verification", {"time": 1})
    path = disks.root / "last-verification"
    check_cuts(disks, lambda: last_verification.write_note(disks.root, path.name, {"time": 2}), path.read_text)


def test_an_export_of_events_is_whole_or_absent(disks: Disks, monkeypatch: pytest.MonkeyPatch) -> None:
    path = disks.root / "events.jsonl"
    monkeypatch.setattr(inspect, "_read_request", lambda _task: inspection.Request("orders", ""))
    monkeypatch.setattr(inspect, "_locate_export", lambda _task: str(path))
    monkeypatch.setattr(inspect, "_summarize", lambda _task, _request, export: export.write([b"{}\n"] * 2))
    check_cuts(disks, lambda: path.exists() or inspect.read(MagicMock(is_dry_run=False)), lambda: read(path))
    assert read(path) == "{}\n{}\n"


def configure(run_module: t.Any, task: dict[str, t.Any]) -> Action:
    def run() -> None:
        result = run_module("es_config", task)
        if result.get("failed"):
            raise RuntimeError(result["msg"])

    return run


def describe_file(path: str | Path) -> object:
    return describe(Path(path).parent).get(Path(path).name)


def test_a_configuration_keeps_its_mode_and_the_copy_of_its_predecessor(disks: Disks, etc, config, run_module) -> None:
    Path(config).write_text("ClusterSize: 1\n")
    os.chmod(config, 0o640)
    if os.geteuid() == 0:
        os.chown(config, 0, 12345)
    task = {"path": config, "kind": "database", "version": "3.4.0", "options": {"ClusterSize": 3}, "backup": True}

    def look() -> object:
        assert "ClusterSize: 1\n" in [path.read_text() for path in etc.glob("database.yaml*")]
        return describe_file(config)

    check_faults(disks, configure(run_module, task), look, on=etc)
    check_cuts(disks, configure(run_module, task), look)


def test_a_new_configuration_has_its_mode_and_is_removed_for_good(disks: Disks, config: str, run_module) -> None:
    task = {"path": config, "kind": "database", "version": "3.4.0", "options": {"ClusterSize": 3}, "mode": "0604"}
    check_cuts(disks, configure(run_module, task), lambda: read(Path(config)))
    assert os.stat(config).st_mode & 0o777 == 0o604
    check_cuts(disks, configure(run_module, {"path": config, "state": "absent"}), lambda: read(Path(config)))


def test_a_mixed_set_of_configurations_is_known_as_such(disks: Disks, etc: Path, run_module) -> None:
    paths = [etc / "first.yaml", etc / "second.yaml"]
    for path in paths:
        path.write_text("ClusterSize: 1\n")
    files = [{"path": str(path), "kind": "database", "options": {"ClusterSize": 3}} for path in paths]
    check_cuts(
        disks,
        configure(run_module, {"version": "3.4.0", "files": files}),
        lambda: [path.read_text() for path in paths],
        between=lambda: journal.read_unfinished(str(paths[0])) == list(map(str, paths)),
    )


@pytest.mark.parametrize("old", ["old", None])
def test_an_upgrade_loses_neither_configuration(disks: Disks, config: str, old: str | None) -> None:
    path, staged, kept = (Path(config + suffix) for suffix in ("", ".26.1.0", ".24.10.0"))
    staged.write_text("new")
    if old:
        path.write_text(old)

    def look() -> str | None:
        assert "new" in (read(path), read(staged))
        assert old in (read(path), read(kept))
        return read(path)

    files = StagedFiles("24.10.0", "26.1.0", (path,))
    check_cuts(disks, files.forward, look)
    if old:
        for _crash in disks.cut_power(files.back):
            assert look() in (old, "new")


def test_certificates_are_of_one_set_and_readable(disks: Disks, etc: Path) -> None:
    directory = etc / "certs"

    def install(text: str) -> None:
        files = dict.fromkeys((certificates.BUNDLE, certificates.KEY, f"{certificates.FOLDER}/ca.crt"), text)
        with certificates.stage_certificates(str(etc), directory.name, files, (-1, -1)) as fresh:
            certificates.use(str(directory), fresh)

    def look() -> object:
        return describe(directory), directory.stat().st_mode

    install("old")
    for fault in (Fault.FULL, Fault.UNWRITABLE):
        for failure in disks.inject(fault, lambda: install("new"), on=etc):
            assert isinstance(failure.error, OSError)
            assert sorted(certificates.read(str(directory)).values()) in (["old"] * 3, ["new"] * 3)
    check_cuts(disks, lambda: install("new"), look)
    assert b"old" not in [content for *_attributes, content in describe(etc).values()]


def test_a_new_authority_has_its_key_and_the_former_one_stays_trusted(disks: Disks) -> None:
    folder = disks.root / "certificates/ca"

    def make() -> None:
        certificate_folder.make_authority(str(folder.parent), "orders", is_dry_run=False)

    for crash in disks.cut_power(make):
        assert not (crash.is_done or (folder / "ca.crt").exists()) or "PRIVATE KEY" in (folder / "ca.key").read_text()
        assert not crash.is_done or "CERTIFICATE" in (folder / "ca.crt").read_text()
    former = (folder / "ca.crt").read_text()
    (folder / "ca.key").unlink()
    for _crash in disks.cut_power(make):
        assert former in [path.read_text() for path in folder.glob("*.crt")]
        assert not (folder / "ca.key").exists() or read(folder / "ca.crt") != former
