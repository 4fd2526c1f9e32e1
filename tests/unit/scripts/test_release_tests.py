# SPDX-License-Identifier: GPL-3.0-or-later
"""Every test runs either in CI or before a release, and the run before a release cannot pass by omission."""

from __future__ import annotations

import random
import shlex
import sys
from pathlib import Path

import pytest

from scripts.release import release_tests
from scripts.release.release_tests import EXPLORATION, PART_S, ROOT, WHOLE_FILES, Job, Progress
from scripts.test import CHECKS, CI_SCENARIOS, FILLER, QUICK, REST


def is_run_by(check: str, file: str) -> bool:
    words = shlex.split(CHECKS[check])
    ignored = [word for flag, word in zip(words, words[1:]) if flag == "--ignore"]
    selected = [word for flag, word in zip(words, words[1:]) if word.startswith("tests/") and flag != "--ignore"]
    return any(map(Path(file).is_relative_to, selected)) and not any(map(Path(file).is_relative_to, ignored))


def is_listed(file: str) -> bool:
    return file.startswith((*EXPLORATION, WHOLE_FILES)) or any(is_run_by(check, file) for check in CHECKS)


def test_every_test_file_runs_in_ci_or_before_a_release() -> None:
    files = [path.relative_to(ROOT).as_posix() for path in ROOT.glob("tests/**/test_*.py")]
    assert len(files) > 500
    assert [file for file in files if not is_listed(file)] == []
    assert not is_listed("tests/forgotten/test_new.py")


def test_the_slow_tests_of_every_file_of_ci_are_collected(pytestconfig: pytest.Config) -> None:
    collected = (*(f"{path}/" for path in pytestconfig.getini("testpaths")), *EXPLORATION, WHOLE_FILES)
    files = [path.relative_to(ROOT).as_posix() for path in ROOT.glob("tests/**/test_*.py")]
    assert [file for file in files if not file.startswith(collected)] == []


def test_every_check_is_in_a_stage_of_ci() -> None:
    assert {FILLER}.union(*QUICK, *REST) == set(CHECKS)


def test_every_scenario_runs_in_ci_or_before_a_release() -> None:
    names = {job.name for job in release_tests.list_jobs([])}
    of_release = {name.removeprefix("molecule/") for name in names if name.startswith("molecule/")}
    of_ci = {
        word.partition("@")[0] for check in CHECKS.values() if "scripts/molecule" in check for word in check.split()
    }
    assert set(CI_SCENARIOS) <= of_ci
    assert of_release | set(CI_SCENARIOS) == {path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")}


def test_the_slow_tests_of_a_file_are_one_job() -> None:
    drills = release_tests.ONE_JOB_FOR_EACH_TEST
    tests = [
        "tests/a.py::test_1",
        "tests/a.py::test_2",
        f"{drills}::test[1]",
        f"{drills}::test[2]",
        "tests/faults/soak/b.py::t",
    ]
    names = [job.name for job in release_tests.list_jobs(tests) if "slow" in job.command]
    assert names == ["tests/a.py", f"{drills}::test[1]", f"{drills}::test[2]"]


@pytest.mark.parametrize("seed", range(5))
def test_each_job_is_in_one_part_and_no_part_is_too_long(seed: int) -> None:
    rng = random.Random(seed)
    seconds = {f"job{number}": rng.choice([5, 60, 300, 1500]) * rng.random() for number in range(200)}
    parts = release_tests.divide(seconds)
    assert sorted(name for part in parts for name in part) == sorted(seconds)
    assert max(release_tests.estimate(part, seconds) for part in parts) <= PART_S
    assert len(parts) <= sum(seconds.values()) / release_tests.AT_ONCE / PART_S + 2


@pytest.mark.parametrize("text", ["0", "3/2", "2/", "two", "1/0"])
def test_a_wrong_shard_is_refused(text: str) -> None:
    with pytest.raises(SystemExit, match="Expected a SHARD"):
        release_tests.parse_shard(text)


@pytest.mark.parametrize(
    ("body", "passes"),
    [
        ("assert True", True),
        ("assert False", False),
        ("pytest.skip('needs rclone')", False),
        ("pytest.skip('needs 3.4.0, and ARCHIVE is 26.0.4')", True),
    ],
)
def test_only_a_job_that_has_really_passed_is_remembered(tmp_path: Path, body: str, passes: bool) -> None:
    (tmp_path / "test_one.py").write_text(f"import pytest\ndef test_one(): {body}\n")
    command = (sys.executable, "-m", "pytest", "--disable-plugin-autoload", str(tmp_path))
    assert Progress(tmp_path / "run").run(Job("one", command, is_pytest=True), "abc1234") is passes
    assert ("one" in Progress(tmp_path / "run").passed) is passes


def test_the_arguments_of_make_do_not_reach_a_job(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ARGS", "--known")
    monkeypatch.setenv("MAKEFLAGS", " -- ARGS=--known")
    job = Job("one", ("sh", "-c", 'test -z "$ARGS$MAKEFLAGS"'))
    assert Progress(tmp_path).run(job, "abc1234")
