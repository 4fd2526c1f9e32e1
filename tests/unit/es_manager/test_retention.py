# SPDX-License-Identifier: GPL-3.0-or-later
"""Only directories of days before are removed, whatever else lies in the logs."""

from __future__ import annotations

import asyncio
import datetime
import logging
from pathlib import Path
from unittest import mock

import pytest

from es_manager import retention


def test_only_directories_of_earlier_days_are_removed(tmp_path):
    old, kept = ["2026-10-31", "2025-12-01"], ["2026-11-01", "2026-11-02", "manager", "2026-10-01-mine"]
    for name in (*old, *kept):
        (tmp_path / "log" / name).mkdir(parents=True)
        (tmp_path / "log" / name / "127.0.0.1-2113-cluster-node.log").write_text("x")
    (tmp_path / "log/2026-01-01").write_text("a file")
    (tmp_path / "log/2026-01-02").symlink_to(tmp_path / "log/manager")
    retention.remove([tmp_path / "log", tmp_path / "missing"], datetime.date(2026, 11, 1))
    left = {path.name for path in (tmp_path / "log").iterdir()}
    assert left == {*kept, "2026-01-01", "2026-01-02"}
    assert (tmp_path / "log/manager/127.0.0.1-2113-cluster-node.log").is_file()


def test_the_log_names_only_days_that_were_removed(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    for name in ("2020-01-01/a-node.log", "2020-01-02/notes.txt"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).touch()
    (tmp_path / "2020-01-03").touch()
    (tmp_path / "2020-01-04").symlink_to("2020-01-02")
    with caplog.at_level(logging.INFO, "es-manager"):
        retention.remove([tmp_path], datetime.date(2021, 1, 1))
    assert caplog.messages == [f"{tmp_path}/2020-01-01 was removed, as it is older than LogDays"]
    assert (tmp_path / "2020-01-02/notes.txt").exists()


def test_a_day_that_cannot_be_removed_is_reported(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    (tmp_path / "2020-01-01").mkdir()
    with mock.patch("es_manager.retention.gate.remove_logs", side_effect=OSError(13, "Permission denied")):
        retention.remove([tmp_path], datetime.date(2021, 1, 1))
    assert caplog.messages == [f"{tmp_path}/2020-01-01 cannot be removed: Permission denied"]


def test_today_and_the_given_number_of_days_are_kept(tmp_path: Path) -> None:
    for day in range(1, 5):
        (tmp_path / f"2020-01-0{day}").mkdir()
    with (
        mock.patch.object(retention, "datetime", wraps=datetime) as calendar,
        mock.patch("asyncio.sleep", side_effect=InterruptedError),
    ):
        calendar.datetime.now.return_value = datetime.datetime(2020, 1, 4, tzinfo=datetime.timezone.utc)
        with pytest.raises(InterruptedError):
            asyncio.run(retention.keep([tmp_path], 2))
    assert sorted(path.name for path in tmp_path.iterdir()) == ["2020-01-02", "2020-01-03", "2020-01-04"]
