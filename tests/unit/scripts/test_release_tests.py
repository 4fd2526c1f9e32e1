# SPDX-License-Identifier: GPL-3.0-or-later
"""Every test runs either in CI or before a release, and the run before a release cannot pass by omission."""

from __future__ import annotations

import json
import random
import shlex
import sys
import time
from pathlib import Path

import pytest

from scripts.release import release_tests
from scripts.release.code_state import CodeState
from scripts.release.release_tests import EXPLORATION, PART_S, ROOT, WHOLE_FILES, Job, Outcome, Record, Runner
from scripts.test import CHECKS, CI_SCENARIOS, FILLER, QUICK, REST
from tests.support.lab_site import wait_for
from tests.support.processes import is_gone
from tests.support.slices import take_slice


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
    drills = release_tests.ONE_JOB_FOR_EACH_TEST[0]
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


def test_a_test_without_a_duration_gets_a_share_of_its_file_or_keeps_its_estimate() -> None:
    jobs = [Job(name, (), 7) for name in ("a.py::one", "a.py::two", "b.py")]
    timed = release_tests.apply_durations(jobs, {"a.py": 100, "a.py::two": 30})
    assert [job.seconds for job in timed] == [50, 30, 7]


def test_the_files_that_are_divided_into_jobs_exist() -> None:
    assert [file for file in release_tests.ONE_JOB_FOR_EACH_TEST if not (ROOT / file).exists()] == []


@pytest.mark.parametrize("size", [1, 5, 7, 33])
def test_the_slices_of_a_sweep_have_each_case_once(size: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SLICE", raising=False)
    assert take_slice(range(size), 7) == list(range(size))
    cases = []
    for number in range(100, 100 + min(size, 7)):
        monkeypatch.setenv("SLICE", str(number))
        assert take_slice(range(size), 7)
        cases += take_slice(range(size), 7)
    assert sorted(cases) == list(range(size))


@pytest.fixture
def record(tmp_path: Path) -> Record:
    """The empty record of a checkout in ``tmp_path``, whose product is galaxy.yml."""
    (tmp_path / "galaxy.yml").write_text("version: 1.0.0")
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/passed.json").write_text("{}")
    return Record(tmp_path / "tests/passed.json")


def run_script(root: Path, record: Record, script: str, deadline: float | None = None) -> Outcome:
    return Runner(root / "logs", CodeState(root), record).run(Job("one", ("sh", "-c", script)), deadline)


@pytest.mark.parametrize(
    ("body", "outcome"),
    [
        ("assert True", Outcome.PASSED),
        ("assert False", Outcome.FAILED),
        ("pytest.skip('needs rclone')", Outcome.SKIPPED),
        ("pytest.skip('needs 3.4.0, and ARCHIVE is 26.0.4')", Outcome.PASSED),
    ],
)
def test_only_a_job_that_has_really_passed_is_kept(tmp_path: Path, record: Record, body: str, outcome: Outcome) -> None:
    (tmp_path / "test_one.py").write_text(f"import pytest\ndef test_one(): {body}\n")
    command = (sys.executable, "-m", "pytest", "--disable-plugin-autoload", str(tmp_path))
    state = CodeState(tmp_path)
    assert Runner(tmp_path / "logs", state, record).run(Job("one", command, is_pytest=True)) is outcome
    assert record.has_passed("one", state) is (outcome is Outcome.PASSED)


def test_a_pass_counts_only_for_its_state_of_the_code(tmp_path: Path, record: Record) -> None:
    run_script(tmp_path, record, "true")
    assert record.has_passed("one", CodeState(tmp_path))
    (tmp_path / "galaxy.yml").write_text("version: 1.0.1")
    assert not record.has_passed("one", CodeState(tmp_path))


def test_a_pass_is_not_kept_if_the_code_changed_during_the_job(tmp_path: Path, record: Record) -> None:
    run_script(tmp_path, record, f"echo >>{tmp_path}/galaxy.yml")
    assert record.passes == {}


@pytest.mark.parametrize(("status", "outcome", "is_kept"), [(1, Outcome.FAILED, False), (77, Outcome.SKIPPED, True)])
def test_only_a_failure_revokes_a_pass(
    tmp_path: Path, record: Record, status: int, outcome: Outcome, is_kept: bool
) -> None:
    run_script(tmp_path, record, "true")
    assert run_script(tmp_path, record, f"exit {status}") is outcome
    assert record.has_passed("one", CodeState(tmp_path)) is is_kept


def test_a_job_is_stopped_at_the_deadline_with_all_that_it_has_started(tmp_path: Path, record: Record) -> None:
    script = f"sleep 600 & echo $! >{tmp_path}/pid; wait"
    assert run_script(tmp_path, record, script, time.monotonic() + 2) is Outcome.STOPPED
    wait_for(lambda: is_gone(int((tmp_path / "pid").read_text())), 30)
    assert record.passes == {}


def test_a_job_gets_its_slice_but_not_the_arguments_of_make(
    tmp_path: Path, record: Record, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ARGS", "--again")
    monkeypatch.setenv("MAKEFLAGS", " -- ARGS=--again")
    assert run_script(tmp_path, record, 'test -z "$ARGS$MAKEFLAGS" && test "$SLICE" -ge 0') is Outcome.PASSED


def test_make_test_slow_repeats_only_what_has_not_passed_and_fails_for_a_skip(
    tmp_path: Path, record: Record, monkeypatch: pytest.MonkeyPatch
) -> None:
    statuses = {"passes": 0, "skips": 77}
    jobs = [Job(name, ("sh", "-c", f"echo {name} >>started; exit {status}")) for name, status in statuses.items()]
    paths = {"ROOT": ".", "PASSES": "tests/passed.json", "LOGS": "logs", "DURATIONS": "tests/durations.json"}
    for name, path in paths.items():
        monkeypatch.setattr(release_tests, name, tmp_path / path)
    monkeypatch.setattr(release_tests, "find_jobs", lambda _state: jobs)
    monkeypatch.delenv("SHARD", raising=False)

    def main(*arguments: str) -> tuple[int, list[str]]:
        (tmp_path / "started").write_text("")
        monkeypatch.setattr(sys, "argv", ["release_tests.py", *arguments])
        return release_tests.main(), sorted((tmp_path / "started").read_text().split())

    assert main("--list") == (0, [])
    assert main() == (1, ["passes", "skips"])
    assert main() == (1, ["skips"])
    assert main("--again", "pass") == (0, ["passes"])
    release_tests.DURATIONS.write_text('{"deleted": 5, "passes": 900, "skips": 7}')
    main("--record")
    assert json.loads(release_tests.DURATIONS.read_text()) == {"passes": record.passes["passes"]["seconds"], "skips": 7}
    with pytest.raises(SystemExit, match="No job has"):
        main("misspelt")
