# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every test that CI's checks leave out, in parts of under 55 minutes.

A job is the slow tests of one file, one molecule scenario, or one file of tests/plays/rolling. Its pass is kept in
tests/passed.json, and the job is skipped until the product or the files of the job change.
SHARD=2 runs only the second part, and SHARD=2/12 the second of 12.
"""

from __future__ import annotations

import argparse
import collections
import enum
import json
import os
import re
import subprocess
import sys
import threading
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from scripts.release.code_state import CodeState  # noqa: E402 -- needs the path
from scripts.test import APART, BIN, CI_SCENARIOS, SKIPPED  # noqa: E402 -- needs the path

DURATIONS = ROOT / "tests/durations.json"
PASSES = ROOT / "tests/passed.json"
LOGS = ROOT / ".cache/release-tests"
AT_ONCE = 3  # a job often waits for nodes, so two would leave a quarter of two cores idle
PART_S = 50 * 60  # which leaves five minutes for a slower day
# What a job without a recorded duration counts as.
UNRECORDED_TEST_S, UNRECORDED_JOB_S = 120, 900
SHOWN_LINES = 60  # of the output of a job that has failed
GRACE_S = 60  # for a job that is stopped to remove its hosts

# They search for faults at random or measure speed, take hours, and decide nothing about a release.
EXPLORATION = (
    "tests/bench/",
    "tests/faults/mutation/",
    "tests/faults/soak/",
    "tests/integration/hosts/test_each_task_fails_once.py",
)
# Neither CI nor the marker slow selects these.
WHOLE_FILES = "tests/plays/rolling/"
# Their tests share no deployment, and together they would never fit into the time that CI has left.
ONE_JOB_FOR_EACH_TEST = (
    "tests/integration/hosts/test_drills.py",
    "tests/integration/hosts/test_existing_cluster.py",
    "tests/integration/hosts/test_old_cluster.py",
    "tests/integration/hosts/test_ssh_alone.py",
    "tests/plays/test_convert.py",
    "tests/plays/test_readme.py",
    "tests/plays/test_upgrade_guide.py",
    "tests/plays/windows/test_upgrades_on_windows.py",
)
# These build file systems or install packages, which needs the network. The hosts isolate themselves.
NEEDS_NETWORK = (
    "tests/integration/hosts/",
    "tests/integration/lab/test_newcomer.py",
    "tests/integration/test_old_python.py",
    "tests/plays/test_readme.py",
)
# With any other skip a job has not passed, because it means that this computer lacks a tool or a right.
EXPECTED_SKIPS = (
    "and ARCHIVE is",  # the test is about another version of the server
    "needs MITOGEN=",  # tests/README.md says how to run it
    "this system has no sudo-rs",  # only Ubuntu 25.10 and later have it
)
POWER_CUTS = ("take-over",)  # the scenarios that run on disks which can lose unsynced writes


class Job(t.NamedTuple):
    """``seconds`` is the recorded duration, or an estimate. A job with ``is_pytest`` reports its skipped tests."""

    name: str
    command: tuple[str, ...]
    seconds: float = UNRECORDED_JOB_S
    is_pytest: bool = False


class Outcome(enum.Enum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"  # wholly or in part
    STOPPED = "stopped"


class Pass(t.TypedDict):
    """The hashes of all that a job depended on when it passed, and of its own files alone."""

    state: str
    own_files: str
    seconds: int


def make_environment(state: CodeState) -> dict[str, str]:
    """Return the environment of the jobs. Its SLICE chooses the cases of each sweep (tests/support/slices.py)."""
    # The arguments of make test-slow would reach each make that a test runs.
    dropped = ("ARGS", "MAKEFLAGS", "PYTHONDONTWRITEBYTECODE", "LAB_HOSTS_REQUIRED")
    kept = {name: value for name, value in os.environ.items() if name not in dropped}
    return {**kept, "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}", "SLICE": str(int(state.product[:6], 16))}


def find_jobs(state: CodeState) -> list[Job]:
    """Return all jobs, with their recorded durations."""
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "-m", "slow"]
    done = subprocess.run(command, cwd=ROOT, env=make_environment(state), capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"The tests cannot be collected:\n{done.stdout}{done.stderr}")
    jobs = list_jobs(line for line in done.stdout.splitlines() if "::" in line)
    return apply_durations(jobs, json.loads(DURATIONS.read_text()))


def apply_durations(jobs: t.Sequence[Job], recorded: t.Mapping[str, float]) -> list[Job]:
    """Give jobs their recorded durations. A test without one gets an equal share of its file's."""
    files = [job.name.partition("::")[0] for job in jobs]
    shares = {file: recorded[file] / files.count(file) for file in files if file in recorded}
    return [
        job._replace(seconds=recorded.get(job.name, shares.get(file, job.seconds))) for job, file in zip(jobs, files)
    ]


def list_jobs(slow_tests: t.Iterable[str]) -> list[Job]:
    """Return all jobs. The slow tests of a file stay together, because they share a deployment."""
    counts: collections.Counter[str] = collections.Counter()
    for test in slow_tests:
        file = test.partition("::")[0]
        if not file.startswith(EXPLORATION):
            counts[test if file in ONE_JOB_FOR_EACH_TEST else file] += 1
    pytest = (sys.executable, "-m", "pytest")
    jobs = []
    for name, count in counts.items():
        isolation = () if name.startswith(NEEDS_NETWORK) else (APART,)
        jobs.append(Job(name, (*isolation, *pytest, "-m", "slow", name), count * UNRECORDED_TEST_S, is_pytest=True))
    for path in sorted(ROOT.glob(f"{WHOLE_FILES}test_*.py")):
        name = path.relative_to(ROOT).as_posix()
        jobs.append(Job(name, (APART, *pytest, name, "-n", "2", "--dist", "load"), is_pytest=True))
    for path in sorted(ROOT.glob("molecule/*/molecule.yml")):
        scenario = path.parent.name
        if scenario not in CI_SCENARIOS:
            flags = ("--power-cuts",) if scenario in POWER_CUTS else ()
            jobs.append(Job(f"molecule/{scenario}", ("scripts/molecule", *flags, scenario)))
    return jobs


def divide(seconds: t.Mapping[str, float], count: int = 0) -> list[list[str]]:
    """Divide jobs into ``count`` parts of similar duration; by default into the fewest that keep the limit."""
    if not count:
        for count in range(1, len(seconds)):
            parts = divide(seconds, count)
            if all(len(part) == 1 or estimate(part, seconds) <= PART_S for part in parts):
                return parts
        count = len(seconds)
    parts = [[] for _ in range(count)]
    for name in sorted(seconds, key=lambda name: (-seconds[name], name)):
        shortest = min(parts, key=lambda part: sum(seconds[each] for each in part))
        shortest.append(name)
    return parts


def estimate(part: t.Sequence[str], seconds: t.Mapping[str, float]) -> float:
    """Return the duration of a part whose jobs start in order, each as soon as another has ended."""
    ends = [0.0] * AT_ONCE
    for name in part:
        ends[ends.index(min(ends))] += seconds[name]
    return max(ends)


def list_unexpected_skips(report: Path) -> list[str]:
    """Return each test of a JUnit report that was skipped for another reason than the expected ones."""
    found = []
    for case in ElementTree.parse(report).iter("testcase"):  # noqa: S314 -- pytest has just written it
        for skip in case.iter("skipped"):
            reason = skip.get("message", "")
            if skip.get("type") != "pytest.xfail" and not any(each in reason for each in EXPECTED_SKIPS):
                found.append(f"{case.get('name')} was skipped: {reason}")
    return found


class Record:
    """The last pass of each job, in a file that is committed. Each job has one line, so that git can merge it."""

    def __init__(self, file: Path) -> None:
        self._file = file

    @property
    def passes(self) -> dict[str, Pass]:
        return dict(json.loads(self._file.read_text()))

    def has_passed(self, name: str, state: CodeState) -> bool:
        last = self.passes.get(name)
        return last is not None and last["state"] == state.hash_job(name)

    def update(self, changes: t.Mapping[str, Pass | None]) -> None:
        """Store passes, and forget those that are None."""
        passes = {**self.passes, **changes}
        lines = [f"\n {json.dumps(name)}: {json.dumps(passes[name])}" for name in sorted(passes) if passes[name]]
        temporary = self._file.with_name(f".{self._file.name}.{os.getpid()}")
        temporary.write_text("{" + ",".join(lines) + "\n}\n")
        temporary.replace(self._file)


class Runner:
    """Runs jobs on one state of the code, with their output in a directory, and keeps their passes in a record."""

    def __init__(self, directory: Path, state: CodeState, record: Record | None = None) -> None:
        self._directory, self._state, self._record = directory, state, record
        self._lock, self._is_interrupted = threading.Lock(), False
        self._processes: list[subprocess.Popen[bytes]] = []
        directory.mkdir(parents=True, exist_ok=True)

    def run_all(self, jobs: t.Iterator[Job], deadline: float | None = None) -> list[Outcome]:
        """Run jobs side by side. The next one is taken only when it can start."""

        def work() -> list[Outcome]:
            outcomes: list[Outcome] = []
            while True:
                with self._lock:
                    job = None if self._is_interrupted else next(jobs, None)
                if not job:
                    return outcomes
                outcomes.append(self.run(job, deadline))

        with ThreadPoolExecutor(AT_ONCE) as pool:
            workers = [pool.submit(work) for _ in range(AT_ONCE)]
            try:
                return [outcome for worker in workers for outcome in worker.result()]
            except KeyboardInterrupt:
                self._is_interrupted = True
                for process in self._processes:
                    process.terminate()  # timeout has a process group of its own, which the terminal does not reach
                raise

    def run(self, job: Job, deadline: float | None = None) -> Outcome:
        """Run a job, at most until ``deadline`` on the monotonic clock, and print its outcome."""
        log = self._directory / (re.sub(r"[^\w.-]+", "_", job.name)[:200] + ".log")
        report, began = log.with_suffix(".xml"), time.monotonic()
        command = [*job.command, f"--junitxml={report}"] if job.is_pytest else [*job.command]
        if deadline is not None:
            command += ["--exitfirst"] if job.is_pytest else []  # or the stop could hide a test that has failed
            command = ["timeout", f"--kill-after={GRACE_S}", str(max(deadline - began, 0.001)), *command]
        environment = make_environment(self._state)
        with log.open("w") as output:
            process = subprocess.Popen(
                command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
            self._processes.append(process)
            status = process.wait()
        ended = time.monotonic()
        if not status:
            notes = list_unexpected_skips(report) if job.is_pytest else []
            outcome = Outcome.SKIPPED if notes else Outcome.PASSED
        elif self._is_interrupted or (deadline is not None and ended >= deadline):
            outcome, notes = Outcome.STOPPED, []
        else:
            outcome = Outcome.SKIPPED if status == SKIPPED else Outcome.FAILED
            notes = log.read_text(errors="replace").splitlines()[-SHOWN_LINES:]  # CI keeps no file
            notes.append(f"exit code {status} with SLICE={environment['SLICE']}; the whole output is in {log}")
        with self._lock:
            if self._record and outcome != Outcome.STOPPED:
                notes += self._keep(self._record, job.name, outcome, round(ended - began))
            print(f"{outcome.value:7} {ended - began:5.0f} s  {job.name}", *notes, sep="\n    ", flush=True)
        return outcome

    def _keep(self, record: Record, name: str, outcome: Outcome, seconds: int) -> list[str]:
        """Store a pass, or let a failure revoke an earlier one. Return what the user should know."""
        state = self._state.hash_job(name)
        if outcome == Outcome.FAILED:
            record.update({name: None})
        elif outcome == Outcome.PASSED:
            if CodeState(self._state.root).hash_job(name) != state:
                return ["The pass is not kept, because the code has changed since the run began."]
            record.update({name: {"state": state, "own_files": self._state.hash_own_files(name), "seconds": seconds}})
        return []


def parse_shard(text: str) -> tuple[int, int]:
    """Return the number of the chosen part and the number of parts; 0 where SHARD does not say."""
    found = re.fullmatch(r"(?:([1-9]\d*)(?:/([1-9]\d*))?)?", text)
    if not found or (found[2] and int(found[1]) > int(found[2])):
        raise SystemExit(f"Expected a SHARD such as 2 or 2/12, got {text!r}")
    return int(found[1] or 0), int(found[2] or 0)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="TEXT", help="run only the jobs whose names contain such a text")
    parser.add_argument("--list", action="store_true", help="show the parts and what has passed, and run nothing")
    parser.add_argument("--again", action="store_true", help="also repeat the chosen jobs that have passed")
    parser.add_argument("--record", action="store_true", help="copy the durations of the passes to durations.json")
    return parser.parse_args()


def choose_jobs(names: t.Iterable[str], texts: t.Sequence[str]) -> set[str]:
    """Return the jobs with one of the texts in their names. Exit if there is none, because an empty run would pass."""
    wanted = {name for name in names if not texts or any(text in name for text in texts)}
    if not wanted:
        raise SystemExit(f"No job has {' or '.join(texts)} in its name. To list the jobs, pass only --list")
    return wanted


def write_durations(jobs: t.Mapping[str, Job], record: Record) -> None:
    """Store the durations of the passes, and forget the jobs that no longer exist."""
    record.update(dict.fromkeys(record.passes.keys() - jobs.keys()))
    seconds = json.loads(DURATIONS.read_text()) | {name: last["seconds"] for name, last in record.passes.items()}
    kept = {name if name in seconds else name.partition("::")[0] for name in jobs}
    DURATIONS.write_text(json.dumps({name: seconds[name] for name in sorted(kept & seconds.keys())}, indent=1) + "\n")


def main() -> int:
    options = parse_options()
    chosen_part, count = parse_shard(os.environ.get("SHARD", ""))
    state, record = CodeState(ROOT), Record(PASSES)
    jobs = {job.name: job for job in find_jobs(state)}
    if options.record:
        write_durations(jobs, record)
        return 0
    wanted = choose_jobs(jobs, options.names)
    passed = {name for name in jobs if record.has_passed(name, state)}
    seconds = {name: job.seconds for name, job in jobs.items()}
    parts = divide(seconds, count)
    if chosen_part > len(parts):
        raise SystemExit(f"SHARD is {chosen_part}, but there are {len(parts)} parts")
    due: list[Job] = []
    for number, part in enumerate(parts, 1):
        names = [name for name in part if name in wanted and chosen_part in (0, number)]
        if options.list and names:
            print(f"\n== Part {number} of {len(parts)}, about {estimate(part, seconds) / 60:.0f} minutes")
            print(*(f"{name}: passed" if name in passed else name for name in names), sep="\n")
        elif not options.list:
            due += [jobs[name] for name in names if options.again or name not in passed]
    outcomes = Runner(LOGS, state, record).run_all(iter(sorted(due, key=lambda job: -job.seconds)))
    now = CodeState(ROOT)
    total = sum(record.has_passed(name, now) for name in jobs)
    print(f"\n{total} of all {len(jobs)} jobs have passed on the code as it is now.")
    print(", ".join(f"{outcomes.count(outcome)} {outcome.value}" for outcome in Outcome))
    return int(any(outcome != Outcome.PASSED for outcome in outcomes))


if __name__ == "__main__":
    sys.exit(main())
