# SPDX-License-Identifier: GPL-3.0-or-later
"""A drill and a verification make each of their checks, whether a timer or the playbook has started them."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    FormatError,
    Playbook,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import mounts, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import drill, drill_node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    backup_proof,
    repository_proof,
    results,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import verification
from tests.doubles.shared_repository import Bucket, Site
from tests.unit.module_utils.recovery.exporting.test_drill import run_playbook, set_up, verify

RUNTIME = {"LD_LIBRARY_PATH": "/opt/icu"}


@pytest.fixture
def site(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> Site:
    monkeypatch.setattr(drill_node, "run", lambda *_how: contextlib.nullcontext())
    monkeypatch.setattr(drill_node, "require_served", lambda _node, _sample: False)
    monkeypatch.setattr(drill.confinement, "enter_private_network", contextlib.nullcontext)
    monkeypatch.setattr(drill.confinement, "read_available_memory", lambda: 2**31)
    (found := bucket.deploy("es1")).write("a")
    found.back_up()
    return found


def test_a_directory_that_is_closed_or_not_mounted_is_refused(site: Site, monkeypatch) -> None:
    closed = mock.patch.object(drill.access, "check_for_node", return_value=Problem("closed-directory", "no entry", ""))
    with closed, pytest.raises(ServiceError, match="no entry"):
        drill.require_possible(set_up(site), "")
    monkeypatch.setattr(mounts, "FSTAB", site.bucket.folder / "fstab")
    mounts.FSTAB.write_text(f"/dev/new {set_up(site).directory} ext4 nofail 0 2\n")
    with pytest.raises(EventStoreError, match="none is mounted"):
        drill.require_possible(set_up(site), "")


def test_a_copy_that_is_in_use_is_not_overwritten(site: Site) -> None:
    copy = mock.MagicMock(directories={"db": site.db})
    with mock.patch.object(drill.gate, "require_unused", side_effect=ServiceError("used")), pytest.raises(ServiceError):
        drill._update_copy(copy, set_up(site), drill._State({}))
    copy.update.assert_not_called()


@pytest.mark.parametrize(("error", "is_of_2_6"), [(FormatError, False), (OSError, True)])
def test_a_rotten_active_chunk_gets_no_new_checksum(site: Site, error: type[Exception], is_of_2_6: bool) -> None:
    verify(site)
    directory = set_up(site).directory
    chunk = directory / "copy/chunk-000000.000000"
    content, modified = chunk.read_bytes(), chunk.stat().st_mtime_ns
    chunk.write_bytes(content.replace(b"...", b"rot", 1))
    os.utime(chunk, ns=(modified, modified))
    if is_of_2_6:
        drill._store_state(directory, drill._load_state(directory)._replace(digests={}))
    with mock.patch.object(drill_node, "require_served", side_effect=[error("unreadable"), True]):
        verify(site)
    assert chunk.read_bytes() == content


def test_a_server_that_never_starts_is_not_blamed_on_the_repository(site: Site, monkeypatch) -> None:
    monkeypatch.setattr(drill_node, "run", mock.Mock(side_effect=trial_start.Failed("it exited")))
    with pytest.raises(ServiceError, match="the fault is not in the backup"):
        verify(site)


def test_the_outcome_reaches_the_playbook_and_status(site: Site, monkeypatch) -> None:
    attempt, estimate = drill._attempt, mock.Mock(return_value=10_000)
    monkeypatch.setattr(drill, "_attempt", lambda *given: attempt(*given)._replace(restore_s=2000, warning="slow"))
    monkeypatch.setattr(drill, "_estimate_download", estimate)
    monkeypatch.setattr(drill.index_rewind, "read_reach", lambda _index: 1)
    monkeypatch.setattr(drill_node, "require_indexed", lambda _node, _events: 3)
    result = run_playbook(site)
    assert (result.warnings, "read 3 older events" in result.summary) == (["slow"], True)
    assert results.read_last(str(site.db))["drill"]["restore_s"] >= 12_000
    assert min(estimate.call_args.args[3]) > 0


def test_a_repository_that_a_restore_would_refuse_does_not_pass(bucket: Bucket, site: Site) -> None:
    site.store("b")
    damaged = {str(path.relative_to(bucket.root)) for path in bucket.root.glob("segments/*/*/*")}
    with pytest.raises(CorruptionError, match="a restore would take"):  # a key that only reads cannot mark them
        repository_proof._open_restorable(bucket.open(), "", verification.Report(damaged=damaged))
    site.copy("spare").store("test")
    site.store("c")
    with pytest.raises(CorruptionError) as refusal:
        verify(site)
    assert list(refusal.value.codes) == ["backup-contested"]


def test_neither_a_dry_run_nor_an_empty_repository_ends_an_alarm(bucket: Bucket, site: Site) -> None:
    results.note_failure(str(site.db), "proof", results.Failure("failed", "", is_shared=True))
    backup_proof.end_alarm(str(site.db), has_drilled=True, check=True)
    for name in ("backups", "objects"):
        shutil.rmtree(bucket.root / name)
    assert not run_playbook(site).is_whole
    assert results.read_results(site.db)["proof"]["code"]


@pytest.mark.parametrize("change", [{"location": "/elsewhere"}, {"remotes": {"store": {"type": "s3"}}}])
def test_an_inventory_with_other_storage_causes_a_warning(bucket: Bucket, change: t.Any) -> None:
    wanted = dataclasses.replace(bucket.open().rclone.settings, **change)
    assert repository_proof._warn_of_other_settings(wanted, bucket.settings)


def test_a_local_backup_of_an_unmanaged_node_is_verified_before_an_upgrade(
    bucket: Bucket, site: Site, monkeypatch
) -> None:
    monkeypatch.setattr(state_files, "UNMANAGED_NOTES", bucket.folder / "notes")
    shutil.copytree(site.db, state_files.locate_outside(site.db))
    state_files.write_job_note(site.db, move_aside.FAILED_PROOF, "", 1)
    (bucket.folder / "26.1.0").mkdir()
    (path,) = bucket.folder.glob("tmp*/orders")
    with mock.patch.object(trial_start, "verify_backup", return_value="") as start:
        planned = trial_start.Software(f"{bucket.folder}/26.2.0/kurrentd", "26.2.0")
        backup_proof.verify(
            backup_proof.Request("orders", planned, 1, data=str(site.db)), str(path.parent), check=False
        )
    assert (start.call_args.args[1].version, list(results.read_last(str(site.db)))) == ("26.1.0", ["verified"])


def test_a_timer_keeps_its_software_if_the_running_version_is_not_installed(bucket: Bucket) -> None:
    software = trial_start.Software(f"{bucket.folder}/26.2.0/kurrentd", "26.2.0", {"IndexCacheDepth": 9}, RUNTIME)
    settings: t.Any = {
        "drill": {**software._asdict(), "hosts": ["es1"]},
        "drill_dir": "/d",
        "cluster": {"name": "orders"},
    }
    settings["nodes"] = [{"name": "es1/db", "data": str(bucket.deploy("es1").db)}]
    with mock.patch.object(repository_proof.source_node, "choose", return_value={"host": "es1"}):
        assert repository_proof.plan_drill(settings, mock.Mock()).software == software


def test_the_node_of_a_drill_has_limits(tmp_path: Path) -> None:
    software = trial_start.Software("node", "26.1.0")
    with mock.patch.object(trial_start, "run_as_leader") as start, drill_node.run(tmp_path, mock.Mock(), software, 1):
        assert "ionice" in start.call_args.kwargs["limits"]


def test_one_served_event_does_not_excuse_another(bucket: Bucket, monkeypatch) -> None:
    (site := bucket.deploy("es1")).write("a", "b")
    sample = drill_node.choose_sample(Log(site.db))
    pages = {"b": drill_node._Page(200, [sample.last.id])}
    monkeypatch.setattr(trial_start, "READ_S", 0)
    monkeypatch.setattr(drill_node, "_read_page", lambda _node, name, _start: pages.get(name, drill_node._Page(404)))
    with pytest.raises(trial_start.Faulty, match="at its position"):
        drill_node.require_served(mock.Mock(), sample)
    with pytest.raises(trial_start.Faulty, match=r"0@a.*index is wrong"):
        drill_node.require_indexed(mock.Mock(), sample.recent)


@pytest.mark.parametrize("is_single", [False, True])
def test_the_remedy_for_a_wrong_index_moves_it_away(site: Site, monkeypatch, is_single: bool) -> None:
    (index := site.bucket.folder / "my index").mkdir()
    (index / "indexmap").touch()
    monkeypatch.setattr(drill_node, "_read_page", lambda *_which: drill_node._Page(404))
    monkeypatch.setattr(drill_node, "require_served", lambda node, it: drill_node.require_indexed(node, it.recent))
    monkeypatch.setattr(trial_start, "require_working_server", mock.Mock())
    with pytest.raises(CorruptionError) as failed:
        verify(site, set_up(site)._replace(index_dir=str(index), is_single=is_single))
    stop, move, *others = failed.value.remedies[0].commands
    assert stop == Playbook("stop", {"stop_cluster": "orders"} if is_single else {}, ["es1"])
    assert others == [Playbook("start", limit=["es1"]), Playbook("backup", limit=["es1"]), Playbook("backup_verify")]
    subprocess.run(["/bin/sh", "-c", move.line], check=True)
    assert (os.listdir(index), len(list(index.parent.glob("index-backup-*/indexmap")))) == ([], 1)


def test_the_timer_knows_the_index_and_the_size_of_the_cluster() -> None:
    given = {"executable": "", "version": "", "options": {}, "hosts": ["es1"]}
    node = {"name": "es1/database", "data": "", "index": "/index"}
    settings: t.Any = {"drill": given, "drill_dir": "/", "nodes": [node], "cluster": {"name": "a", "cluster_size": 1}}
    with mock.patch.object(repository_proof.source_node, "choose", return_value={"host": "es1"}):
        setup = repository_proof.plan_drill(settings, mock.Mock())
    assert setup
    assert (setup.index_dir, setup.is_single) == ("/index", True)
