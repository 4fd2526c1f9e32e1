# SPDX-License-Identifier: GPL-3.0-or-later
"""Spend the time that CI's checks have left on some jobs of make test-slow. Only a job that fails makes this fail."""

from __future__ import annotations

import argparse
import hashlib
import sys
import threading
import time
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))

from scripts.release import code_state, release_tests  # noqa: E402 -- needs the path
from scripts.release.release_tests import AT_ONCE, Job, Outcome, Record, Runner  # noqa: E402 -- needs the path

# Counted from the start of CI, whose limit is 90 minutes. A job starts only if it should end by the first.
END_S, STOP_S = 55 * 60, 75 * 60
# How long CI's checks take on a computer on which the jobs take as long as tests/durations.json says.
CHECKS_S = 45 * 60
FASTEST = 0.5  # the jobs also wait for nodes, which no processor shortens
# With these, CI runs every playbook, so they start however late it is. They are jobs so that STOP_S applies to them.
FIRST = (
    "tests/plays/test_default_node.py",
    "tests/plays/test_default_cluster.py",
    "tests/integration/hosts/test_replace.py",
)


def order_jobs(names: t.Iterable[str], seed: str, ages: t.Mapping[str, int]) -> list[str]:
    """Begin with FIRST and the jobs that the last commit has changed. Then alternate earlier changes with all jobs.

    ``ages`` has the jobs whose own files have changed since their last pass, and how many commits ago. CI records no
    pass, so they would take all the time of every later run if they always came first.
    """
    shuffled = sorted(names, key=lambda name: hashlib.sha256(f"{seed} {name}".encode()).digest())
    changed = sorted((name for name in shuffled if name in ages), key=lambda name: ages[name])
    latest = [name for name in changed if ages[name] == 0]
    alternating = [name for pair in zip(changed[len(latest) :], shuffled) for name in pair]
    first = [name for name in FIRST if name in shuffled]
    return list(dict.fromkeys([*first, *latest, *alternating, *shuffled]))


def find_ages(names: t.Iterable[str], state: code_state.CodeState, record: Record) -> dict[str, int]:
    changes, passes, ages = code_state.list_changes(state.root), record.passes, {}
    for name in names:
        if name not in passes or passes[name]["own_files"] != state.hash_own_files(name):
            own = state.list_own_files(name)
            age = next((age for age, changed in enumerate(changes) if changed & own), None)
            if age is not None:
                ages[name] = age
    return ages


class Queue:
    """The jobs that have not started, in their order, with their durations on this computer."""

    def __init__(self, jobs: t.Iterable[Job], checks_s: float) -> None:
        scale = max(checks_s / CHECKS_S, FASTEST)
        self.left = {job: job.seconds * scale for job in jobs}
        self._lock = threading.Lock()

    def take(self, now_s: float) -> tuple[Job, float] | None:
        """Remove and return the first job that may start, with the time of its end."""
        with self._lock:
            for job, seconds in self.left.items():
                if now_s + seconds <= END_S or (job.name in FIRST and now_s < STOP_S):
                    return job, now_s + self.left.pop(job)
            return None


def show_plan(queue: Queue, now_s: float) -> None:
    ends = [now_s] * AT_ONCE
    while taken := queue.take(begin := min(ends)):
        job, ends[ends.index(begin)] = taken
        print(f"would run from minute {begin / 60:.0f} to {taken[1] / 60:.0f}  {job.name}")


def run_queue(queue: Queue, runner: Runner, began: float) -> list[Outcome]:
    """``began`` is the start of CI on the monotonic clock."""

    def take_jobs() -> t.Iterator[Job]:
        while taken := queue.take(time.monotonic() - began):
            yield taken[0]

    return runner.run_all(take_jobs(), deadline=began + STOP_S)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minute", type=float, default=CHECKS_S / 60, help="how long the checks took; default: 45")
    parser.add_argument("--list", action="store_true", help="show what would start, and run nothing")
    options = parser.parse_args()
    checks_s = options.minute * 60
    began = time.monotonic() - checks_s
    print(f"\n== slow tests: the checks took {options.minute:g} minutes, and a job must end by minute {END_S // 60}")
    if checks_s >= STOP_S:
        print("All slow tests were left out. make test-slow runs them.")
        return 0
    state, record = code_state.CodeState(ROOT), Record(release_tests.PASSES)
    jobs = {job.name: job for job in release_tests.find_jobs(state)}
    names = [name for name in jobs if not record.has_passed(name, state)]
    ordered = order_jobs(names, state.product_and_tests, find_ages(names, state, record))
    queue = Queue((jobs[name] for name in ordered), checks_s)
    outcomes = []
    if options.list:
        show_plan(queue, checks_s)
    else:
        outcomes = run_queue(queue, Runner(release_tests.LOGS, state), began)
    print(*(f"left out        {job.name}" for job in queue.left), sep="\n")
    counts = ", ".join(f"{outcomes.count(outcome)} {outcome.value}" for outcome in Outcome)
    print(f"== slow jobs: {counts}, {len(queue.left)} left out, {len(jobs) - len(names)} with a recorded pass")
    return int(Outcome.FAILED in outcomes)


if __name__ == "__main__":
    sys.exit(main())
