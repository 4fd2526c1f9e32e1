# SPDX-License-Identifier: GPL-3.0-or-later
"""The slow tests after CI's checks keep to the time that is left, and only a failure among them fails CI."""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path

import pytest

from scripts.release import after_ci, code_state, release_tests
from scripts.release.release_tests import Job, Record, Runner

NAMES = [f"job{number}" for number in range(40)]
Main = t.Callable[..., "tuple[int, str]"]


def test_the_order_depends_only_on_the_state_of_the_code_and_gives_each_job_a_turn() -> None:
    assert after_ci.order_jobs(NAMES, "a", {}) == after_ci.order_jobs(NAMES[::-1], "a", {})
    assert {name for seed in range(100) for name in after_ci.order_jobs(NAMES, str(seed), {})[:5]} == set(NAMES)


def test_the_last_commit_comes_first_and_earlier_ones_share_the_time() -> None:
    turn = after_ci.order_jobs(NAMES, "a", {})
    ages = {turn[30]: 0, turn[20]: 0, turn[25]: 9, turn[35]: 2}
    ordered = after_ci.order_jobs(NAMES, "a", ages)
    assert ordered[:7] == [turn[20], turn[30], turn[35], turn[0], turn[25], turn[1], turn[2]]
    assert sorted(ordered) == sorted(NAMES)


def test_the_jobs_that_run_every_playbook_precede_all_others() -> None:
    ordered = after_ci.order_jobs([*NAMES, *after_ci.FIRST], "a", {NAMES[0]: 0})
    assert ordered[: len(after_ci.FIRST) + 1] == [*after_ci.FIRST, NAMES[0]]


@pytest.mark.parametrize(("minute", "taken"), [(45, "10"), (50, "4"), (30, "30"), (53, None)])
def test_a_job_starts_only_if_its_scaled_time_ends_by_minute_55(minute: int, taken: str | None) -> None:
    queue = after_ci.Queue([Job(str(minutes), (), minutes * 60) for minutes in (40, 30, 10, 5, 4, 2)], minute * 60)
    found = queue.take(minute * 60)
    assert (found[0].name if found else None) == taken


@pytest.fixture
def main(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Main:
    """``main(scripts, *arguments)``: the exit code and the output. A job named "long" does not fit."""
    (tmp_path / "passed.json").write_text("{}")
    monkeypatch.setattr(after_ci, "ROOT", tmp_path)
    for name, path in {"ROOT": ".", "PASSES": "passed.json", "LOGS": "logs"}.items():
        monkeypatch.setattr(release_tests, name, tmp_path / path)

    def run(scripts: dict[str, str], *arguments: str) -> tuple[int, str]:
        jobs = [Job(name, ("sh", "-c", script), 3600 if name == "long" else 1) for name, script in scripts.items()]
        monkeypatch.setattr(release_tests, "find_jobs", lambda _state: jobs)
        monkeypatch.setattr(sys, "argv", ["after_ci.py", *arguments])
        code = after_ci.main()
        assert (tmp_path / "passed.json").read_text() == "{}", "CI must leave the checkout clean"
        return code, " ".join(capsys.readouterr().out.split())

    return run


def test_what_is_skipped_or_left_out_neither_passes_nor_fails(main: Main) -> None:
    code, said = main({"good": "true", "lacks": "exit 77", "long": "false"})
    assert code == 0
    assert "left out long == slow jobs: 1 passed, 0 failed, 1 skipped, 0 stopped, 1 left out" in said


def test_a_job_that_fails_fails_ci_and_shows_its_output(main: Main) -> None:
    code, said = main({"good": "true", "bad": "echo the reason; false"})
    assert (code, "bad the reason exit code 1" in said) == (1, True)


def test_a_job_that_is_stopped_neither_passes_nor_fails(main: Main, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(after_ci, "STOP_S", 45 * 60 + 1)
    code, said = main({"hangs": "sleep 600"}, "--minute", "45")
    assert (code, "0 passed, 0 failed, 0 skipped, 1 stopped" in said) == (0, True)


def test_the_jobs_that_run_every_playbook_start_also_on_a_slow_computer(main: Main) -> None:
    code, said = main({after_ci.FIRST[0]: "false", "other": "true"}, "--minute", "74")
    assert (code, "left out other == slow jobs: 0 passed, 1 failed" in said) == (1, True)


@pytest.mark.parametrize(
    ("arguments", "words"), [(["--list"], "from minute 45 to 45 bad"), (["--minute", "75"], "All slow tests were left")]
)
def test_nothing_runs_for_a_list_or_without_time(main: Main, arguments: list[str], words: str) -> None:
    code, said = main({"bad": "false"}, *arguments)
    assert (code, words in said) == (0, True)


def test_a_recorded_pass_ends_the_priority_of_a_changed_job(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    names = ["tests/test_new.py", "tests/test_older.py", "tests/test_untouched.py"]
    (tmp_path / "tests").mkdir()
    for name in (*names, "passed.json"):
        (tmp_path / name).write_text("{}")
    monkeypatch.setattr(code_state, "list_changes", lambda _root: [{names[0]}, {"galaxy.yml"}, {*names[:2]}])
    state, record = code_state.CodeState(tmp_path), Record(tmp_path / "passed.json")
    assert after_ci.find_ages(names, state, record) == {names[0]: 0, names[1]: 2}
    Runner(tmp_path / "logs", state, record).run(Job(names[0], ("true",)))
    assert after_ci.find_ages(names, state, record) == {names[1]: 2}
