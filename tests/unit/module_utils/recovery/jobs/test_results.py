# SPDX-License-Identifier: GPL-3.0-or-later
"""What the stored result of a job says after a stop, a boot and a removal."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results


def test_a_failure_outlasts_the_next_start_and_its_cancellation(tmp_path: Path) -> None:
    results.note(str(tmp_path), "backup", "disk-full", "no space")
    for note in (results.note_start, results.note_cancellation):
        note(str(tmp_path), "backup")
        jobs = results.describe_jobs(str(tmp_path))["jobs"]
        assert jobs["backup"].pop("failed_s") >= 0
        assert jobs == {"backup": {"code": "disk-full", "text": "no space"}}


@pytest.mark.parametrize("is_on_purpose", [True, False])
def test_a_job_that_is_stopped_on_purpose_says_so(tmp_path: Path, is_on_purpose: bool) -> None:
    results.note_interruption(str(tmp_path), "scavenge", is_on_purpose=is_on_purpose)
    assert results.read_results(tmp_path)["scavenge"].get("stopped", False) == is_on_purpose
    results.note_cancellation(str(tmp_path), "scavenge")
    assert results.read_results(tmp_path)["scavenge"].items() >= {("code", ""), ("stopped", True)}


@pytest.mark.parametrize(("is_waiting", "code"), [(False, results.INTERRUPTED), (True, "")])
def test_a_stop_ends_the_wait_after_a_shutdown_but_not_the_failure_of_a_killed_run(
    tmp_path: Path, is_waiting: bool, code: str
) -> None:
    data = str(tmp_path)
    results.note_failure(data, "scavenge", results.Failure(results.INTERRUPTED, "the earlier run", is_waiting))
    results.note_start(data, "scavenge")
    before = results.read_results(data)["scavenge"]
    results.note_interruption(data, "scavenge", is_on_purpose=True)
    results.note_cancellation(data, "scavenge", before)
    assert results.read_results(data)["scavenge"]["code"] == code


def test_a_boot_interrupts_only_a_running_job(tmp_path: Path) -> None:
    with mock.patch.object(results.procfs, "boot_id", return_value="earlier"):
        results.note(str(tmp_path), "backup", "", "")
        results.note_start(str(tmp_path), "scavenge")
    found = {job: (each["code"], each.get("running")) for job, each in results.read_results(tmp_path).items()}
    assert found == {"backup": ("", None), "scavenge": ("interrupted", False)}


def test_corrupt_results_are_ignored(tmp_path: Path) -> None:
    for name, text in (("run-backup", "[]"), ("run-send", "{}"), ("backup", "of-monday")):
        (tmp_path / f"last-{name}").write_text(text)
    assert (results.read_results(tmp_path), results.read_last(str(tmp_path))["backup"]["name"]) == ({}, "of-monday")


def test_a_backup_counts_unless_it_is_known_to_be_of_another_database() -> None:
    for backup, node, counts in (
        ("a", "a", True),
        ("a", "b", False),
        ("", "b", True),
        ("a", "", True),
        ("a", None, True),
    ):
        found = None if node is None else SimpleNamespace(identity=node)
        with mock.patch.object(results.data_directory, "find", return_value=found) as find:
            assert results.is_of_database(backup, "/db") == counts
        assert find.call_args.kwargs["salvage"]  # a corrupt node needs its backups most


# ----------------------------------------------------------------------------------------------------------------------
# A scheduled job on a host whose data disk is full.


def test_a_job_starts_although_that_cannot_be_noted(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with mock.patch.object(os, "fsync", side_effect=OSError(errno.ENOSPC, "No space left on device")):
        results.note_start(str(tmp_path), "backup")
    assert f"{tmp_path}/last-run-backup cannot be written (No space left on device)" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())
