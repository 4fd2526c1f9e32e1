# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every test that CI leaves out, in parts of under 55 minutes. A repeated run skips the jobs that have passed.

A job is the slow tests of one file, one molecule scenario, or one file of tests/plays/rolling.
SHARD=2 runs only the second part, and SHARD=2/12 the second of 12.
PLAYBOOK=restore repeats the jobs that run that playbook, and those for which that is unknown.
"""

from __future__ import annotations

import argparse
import collections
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

from scripts.release import playbook_record  # noqa: E402 -- needs the path
from scripts.test import APART, BIN, CI_SCENARIOS  # noqa: E402 -- needs the path

DURATIONS = ROOT / "tests/durations.json"
AT_ONCE = 2  # one job computes while the other waits for nodes
PART_S = 50 * 60  # which leaves five minutes for a slower day
# What a job without a recorded duration counts as.
UNRECORDED_TEST_S, UNRECORDED_JOB_S = 40, 900

# They search for faults at random or measure speed, take hours, and decide nothing about a release.
EXPLORATION = (
    "tests/bench/",
    "tests/faults/mutation/",
    "tests/faults/soak/",
    "tests/integration/hosts/test_each_task_fails_once.py",
)
# Neither CI nor the marker slow selects these.
WHOLE_FILES = "tests/plays/rolling/"
# Its tests are independent, and too long for one part.
ONE_JOB_FOR_EACH_TEST = "tests/integration/hosts/test_drills.py"
# These build file systems or install packages, which needs the network. The hosts isolate themselves.
NEEDS_NETWORK = (
    "tests/integration/hosts/",
    "tests/integration/lab/test_newcomer.py",
    "tests/integration/test_old_python.py",
    "tests/plays/test_readme.py",
)
# Any other skip fails its job, because it means that this computer lacks a tool or a right.
EXPECTED_SKIPS = (
    "and ARCHIVE is",  # the test is about another version of the server
    "needs MITOGEN=",  # tests/README.md says how to run it
    "this system has no sudo-rs",  # only Ubuntu 25.10 and later have it
)
POWER_CUTS = ("take-over",)  # the scenarios that run on disks which can lose unsynced writes


class Job(t.NamedTuple):
    """``estimate_s`` counts until a duration is recorded. A job with ``is_pytest`` reports its skipped tests."""

    name: str
    command: tuple[str, ...]
    estimate_s: float = UNRECORDED_JOB_S
    is_pytest: bool = False


class Pass(t.TypedDict):
    """When and how fast a job has passed."""

    commit: str
    seconds: int


def collect(*arguments: str) -> list[str]:
    """Return the names of the tests that pytest selects with these arguments."""
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", *arguments]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"The tests cannot be collected:\n{done.stdout}{done.stderr}")
    return [line for line in done.stdout.splitlines() if "::" in line]


def list_jobs(slow_tests: t.Iterable[str]) -> list[Job]:
    """Return all jobs. The slow tests of a file stay together, because they share a deployment."""
    counts: collections.Counter[str] = collections.Counter()
    for test in slow_tests:
        file = test.partition("::")[0]
        if not file.startswith(EXPLORATION):
            counts[test if file == ONE_JOB_FOR_EACH_TEST else file] += 1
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


class Progress:
    """The jobs that have passed for one version, with the output of each job, in a directory."""

    def __init__(self, directory: Path) -> None:
        self.directory, self._file, self._lock = directory, directory / "passed.json", threading.Lock()
        directory.mkdir(parents=True, exist_ok=True)
        self.passed: dict[str, Pass] = json.loads(self._file.read_text()) if self._file.exists() else {}
        self.played = playbook_record.read_entries(directory / "playbooks.json")

    def save(self) -> None:
        temporary = self._file.with_suffix(".new")
        temporary.write_text(json.dumps(self.passed, indent=1))
        temporary.replace(self._file)
        playbook_record.write_entries(self.directory / "playbooks.json", self.played)

    def run(self, job: Job, commit: str) -> bool:
        """Run a job, print one line about it, and return whether it has passed."""
        log = self.directory / (re.sub(r"[^\w.-]+", "_", job.name) + ".log")
        report = log.with_suffix(".xml")
        command = [*job.command, f"--junitxml={report}"] if job.is_pytest else job.command
        environment = {**os.environ, "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}", "LAB_HOSTS_REQUIRED": "1"}
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
        for name in ("ARGS", "MAKEFLAGS"):  # those of make test-slow would reach each make that a test runs
            environment.pop(name, None)
        played, digest = log.with_suffix(".played"), playbook_record.compute_digest(job.name)
        played.write_text("")
        environment["PLAYED_PLAYBOOKS"] = str(played)
        began = time.monotonic()
        with log.open("w") as output:
            status = subprocess.call(
                command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        seconds = round(time.monotonic() - began)
        faults = [f"exit code {status}; the output is in {log}"] if status else []
        if job.is_pytest and not status:
            faults += list_unexpected_skips(report)
        with self._lock:
            print(f"{'FAILED' if faults else 'passed'} {seconds:5d} s  {job.name}", *faults, sep="\n    ", flush=True)
            if not faults:
                self.passed[job.name] = {"commit": commit, "seconds": seconds}
                self.played[job.name] = {"digest": digest, "playbooks": sorted(set(played.read_text().split()))}
                self.save()
        return not faults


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
    parser.add_argument("--known", action="store_true", help="with PLAYBOOK, leave out the jobs that have no record")
    parser.add_argument("--record", action="store_true", help="store the passed jobs' durations and playbooks")
    options = parser.parse_args()
    options.playbook = os.environ.get("PLAYBOOK", "")
    if options.playbook:
        playbook_record.check_name(options.playbook)
        options.again = True  # a pass from before the playbook's change says nothing
    elif options.known:
        raise SystemExit("--known needs PLAYBOOK, as in: make test-slow PLAYBOOK=restore ARGS=--known")
    return options


def choose_jobs(
    names: t.Iterable[str], options: argparse.Namespace, played: t.Mapping[str, playbook_record.Entry]
) -> set[str]:
    """Return the jobs that the options select. Exit if there is none, because an empty run would pass."""
    wanted = {name for name in names if not options.names or any(text in name for text in options.names)}
    if not wanted:
        raise SystemExit(f"No job has {' or '.join(options.names)} in its name. To list the jobs, pass only --list")
    if not options.playbook:
        return wanted
    known, unknown = playbook_record.select_jobs(options.playbook, wanted, played)
    print(f"Jobs that are known to run {options.playbook}: {len(known)}")
    if unknown:
        treatment = "are left out" if options.known else "are included; ARGS=--known leaves them out"
        print(f"Jobs that have no current record, and may run it: {len(unknown)}, which {treatment}")
    wanted = known if options.known else known | unknown
    if not wanted:
        raise SystemExit(f"No job is known to run {options.playbook}. make test-plays runs the playbook tests of CI")
    return wanted


def run_part(title: str, jobs: t.Sequence[Job], progress: Progress) -> list[bool]:
    commit = subprocess.check_output(["git", "describe", "--always", "--dirty"], cwd=ROOT, text=True).strip()  # noqa: S607
    print(f"\n== {title}: {len(jobs)} jobs to run", flush=True)
    began = time.monotonic()
    with ThreadPoolExecutor(AT_ONCE) as pool:
        results = list(pool.map(lambda job: progress.run(job, commit), jobs))
    print(f"== {title} took {(time.monotonic() - began) / 60:.0f} minutes", flush=True)
    return results


def write_records(jobs: list[str], seconds: t.Mapping[str, int], played: t.Mapping[str, playbook_record.Entry]) -> None:
    """Store the durations and the playbooks of the jobs that still exist."""
    DURATIONS.write_text(json.dumps({name: seconds[name] for name in jobs if name in seconds}, indent=1) + "\n")
    playbook_record.write_entries(playbook_record.RECORD, {name: played[name] for name in jobs if name in played})


def main() -> int:
    options = parse_options()
    chosen_part, count = parse_shard(os.environ.get("SHARD", ""))
    version = re.findall(r"^version: ([\d.]+)", (ROOT / "galaxy.yml").read_text(), re.MULTILINE)[0]
    progress = Progress(ROOT / ".cache/release-tests" / version)
    jobs = {job.name: job for job in list_jobs(collect("-m", "slow"))}
    recorded = json.loads(DURATIONS.read_text())
    played = playbook_record.read_entries(playbook_record.RECORD) | progress.played
    if options.record:
        recorded |= {name: passed["seconds"] for name, passed in progress.passed.items()}
        write_records(sorted(jobs), recorded, played)
        return 0
    wanted = choose_jobs(jobs, options, played)
    # A playbook's jobs get parts of their own, so that two always run at once.
    divided = wanted if options.playbook and not chosen_part else jobs.keys()
    seconds = {name: recorded.get(name, jobs[name].estimate_s) for name in divided}
    parts = divide(seconds, count)
    if chosen_part > len(parts):
        raise SystemExit(f"SHARD is {chosen_part}, but there are {len(parts)} parts")
    results = []
    for number, part in enumerate(parts, 1):
        if chosen_part not in (0, number):
            continue
        title, names = f"Part {number} of {len(parts)}", [name for name in part if name in wanted]
        if options.list:
            show_part(f"{title}, about {estimate(part, seconds) / 60:.0f} minutes", names, progress)
            continue
        if options.again:
            progress.passed = {name: passed for name, passed in progress.passed.items() if name not in names}
            progress.save()
        results += run_part(title, [jobs[name] for name in names if name not in progress.passed], progress)
    print(f"\n{len(jobs.keys() & progress.passed)} of all {len(jobs)} jobs have passed for {version}.")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return int(not all(results))


def show_part(title: str, names: t.Iterable[str], progress: Progress) -> None:
    print(f"\n== {title}")
    for name in names:
        passed = progress.passed.get(name)
        print(f"{name}: passed on {passed['commit']}" if passed else name)


if __name__ == "__main__":
    sys.exit(main())
