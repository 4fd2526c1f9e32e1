# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the backup job puts its backup if there is a repository."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import settings as job_settings
from es_manager import jobs
from tests.doubles import memory_storage
from tests.unit.es_manager.test_jobs import make_log, settings

if t.TYPE_CHECKING:
    from pathlib import Path


@pytest.mark.parametrize(
    ("streams", "is_local", "steps"),
    [((b"order-1",), False, ["upload"]), ((b"order-1",), True, ["backup", "send"]), ((), False, [])],
)
def test_a_backup_goes_straight_there_or_waits_for_the_job_send_and_an_empty_cluster_makes_none(
    tmp_path: Path, settings, monkeypatch: pytest.MonkeyPatch, streams, is_local: bool, steps: list[str]
) -> None:
    files: dict[str, bytes] = {}
    memory_storage.add_backup(files, 0)
    done, made = settings["done"], {"directory": "made", "position": 1, "seconds": 1}
    monkeypatch.setattr(jobs.node_upload, "open_stored", lambda *_names: memory_storage.connect(files))
    monkeypatch.setattr(jobs.node_upload, "back_up_directly", lambda *_given, **_how: done.append("upload") or made)
    monkeypatch.setattr(jobs.node_backup, "open_source", lambda _params: None)
    monkeypatch.setattr(jobs, "_start_job", lambda _settings, job: done.append(job))
    make_log(tmp_path / "data", *streams)
    (tmp_path / "backups/orders").mkdir(parents=True)
    (tmp_path / "repository.json").touch()
    settings = {**settings, "repository": str(tmp_path / "repository.json"), "local": is_local}
    if steps == ["upload"]:
        with pytest.raises(jobs.standing.ForeignRepository):
            jobs.back_up(settings)
        jobs.standing.claim_repository(memory_storage.connect(files), tmp_path / "data", check=False)
    jobs.back_up(settings)
    assert done == steps


def test_only_local_backups_need_the_job_send() -> None:
    given = {"eventstore_backup_schedule": "daily", "eventstore_backup_repository": "/mnt/backups"}
    assert "send" not in job_settings.read_schedules(given)
    assert "send" in job_settings.read_schedules({**given, "eventstore_backup_dir": "/backup"})


__all__ = ["settings"]
