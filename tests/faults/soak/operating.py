# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator runs a playbook through the troubles of a step, and then again until it ends with 0."""

from __future__ import annotations

import re
import typing as t

from tests.faults.soak import invariants, troubles
from tests.faults.soak.cluster import Cluster
from tests.faults.soak.following import choose_advice, run_command
from tests.faults.soak.invariants import Broken, Finding, Undecided
from tests.faults.soak.runs import Gate, Run, watch
from tests.faults.soak.steps import MACHINES, SECOND_LOSS, Step
from tests.support.advice import Advice

ATTEMPTS = 3
TROUBLE_S = 25  # how long a cut, a full disk or the stop of a second operator lasts
TIME_OUT = re.compile(r"timed out|time-?out|did not answer in|(?:not|no \w+) within|after \d+ s", re.IGNORECASE)


class Work(t.NamedTuple):
    """A playbook with its arguments. ``is_done`` says by other means whether it has done its work on a machine."""

    playbook: str
    arguments: tuple[str, ...] = ()
    is_done: t.Callable[[str], bool] | None = None
    machines: tuple[str, ...] = MACHINES
    lists_steps: bool = False


def carry_out(cluster: Cluster, work: Work, step: Step | None = None) -> None:
    """Bring the work to its end, as the messages advise. With a ``step``, its troubles happen in the first run."""
    code = _disturb(cluster, work, step) if step else cluster.play(work.playbook, *work.arguments)
    advised: tuple[str, ...] = ()
    tried: list[Advice] = []
    for attempt in range(ATTEMPTS):
        if not code:
            break
        if attempt:  # for an election, a timer's job or the claim of a killed run
            watch(lambda: False, 10 * attempt)
        advised = find_lease(cluster.runs[-1].output) or advised
        is_killed = code < 0  # its output has only notes
        advice = None if is_killed else choose_advice(cluster.runs[-1], tried, may_discard=False)
        tried += [advice] if advice else []
        for command in advice.commands if advice else ():
            code = run_command(cluster, command)
        if code or not advice or advice.commands[-1].playbook != work.playbook:
            code = cluster.play(work.playbook, *work.arguments, *advised)
        if code and work.playbook == "clone" and "restored-before" in cluster.runs[-1].output:
            code = 0  # only the removal of the copies had failed; check_success compares the events
    if code:
        error = find_error(cluster.runs[-1])
        if TIME_OUT.search(error):
            raise Undecided(f"{work.playbook} runs out of time again and again: {error}")
        raise Broken("unfinished", f"{work.playbook} does not finish when it is run again: {error}")
    check_success(work)


def check_success(work: Work) -> None:
    left = [machine for machine in work.machines if work.is_done and not work.is_done(machine)]
    if left:
        raise Broken("exit-code", f"{work.playbook} ends with 0, and its work is not done on {', '.join(left)}")


def find_lease(output: str) -> tuple[str, ...]:
    """Return the arguments with which an error says to release the lease of a killed run."""
    named = re.search(r"""-e '?break_lease=("[^"]+"|[^\s'`]+?)[.,]?(?:['`\s]|$)""", " ".join(output.split()))
    return ("-e", f"break_lease={named[1]}") if named else ()


def find_error(run: Run) -> str:
    error = re.search(r"^(?:\[ERROR\]|fatal|failed).*", run.output, re.MULTILINE | re.DOTALL)
    return f"{' '.join((error[0] if error else run.output[-500:]).split())[:500]} ({run.folder}/output)"


def _disturb(cluster: Cluster, work: Work, step: Step) -> int:
    machine = cluster.find_host(step.on).name if step.on and step.at and not step.at.isdigit() else ""
    run = cluster.begin(work.playbook, *work.arguments, gate=Gate(step.at, machine, "fail" in step.troubles))
    cluster.disturbed.append(run)
    task = run.await_gate()
    if task is None:
        return cluster.finish(run)
    cluster.say(f"  {', '.join(step.troubles)} at {task.name!r} on {task.machine}")
    if "fail" in step.troubles:
        code = cluster.finish(run)
        if not code and not task.optional:
            cluster.note([Finding("exit-code", f"{work.playbook} ends with 0 although {task.name!r} has failed")])
        if code and work.is_done:
            done = {machine: work.is_done(machine) for machine in work.machines}
            check = invariants.check_remaining_steps if work.lists_steps else invariants.check_summary
            cluster.note(check(run.output, done, task.machine))
        return code
    if SECOND_LOSS in step.troubles:
        return troubles.lose_second_host(cluster, run)
    ends = troubles.cause(cluster, run, work.playbook, task.machine, step.troubles)
    run.resume()
    watch(run.has_ended, TROUBLE_S if ends else 0)
    for end in ends:
        end()
    return cluster.finish(run)
