# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs pairs of a state and a job in the box of the test hosts, and holds each to the same rule.

The job finishes, or it refuses before it stops anything and prints a command after which it finishes. Playbooks site
and status judge the health: they fail if the cluster is not healthy. Two voters are never down together, and every
acknowledged event survives.
"""

from __future__ import annotations

import json
import sys
import time
import traceback
from pathlib import Path

from tests.faults.soak import invariants
from tests.faults.soak.following import MOST_COMMANDS, choose_advice, run_command
from tests.faults.soak.invariants import Broken, Undecided
from tests.plays.everyday.cluster import Site
from tests.plays.everyday.jobs import JOBS, Work
from tests.plays.everyday.states import STATES, State
from tests.support.advice import Advice, Command

PASSED, FAILED, UNDECIDED = "passed", "FAILED", "UNDECIDED"


def judge(site: Site, state: State, job: str, work: Work) -> str:
    """Run a job, and return how it has met the rule; raise Broken if it has not."""
    processes = {name: site.identify_process(name) for name in site.hosts if site.clients.ask_state(name)}
    processes = {name: process for name, process in processes.items() if name not in site.clients.excused}
    code = run_command(site, work.command)
    if job == "status":
        if bool(code) == state.is_healthy:
            raise Broken("status", f"it exits with {code}")
        return "fails, rightly" if code else "succeeds, rightly"
    if not code:
        _require_done(site, work, work.command)
        return "finishes"
    if stopped := [name for name, process in processes.items() if site.identify_process(name) != process]:
        raise Broken("half-done", f"it fails after it has stopped {', '.join(stopped)}")
    if job == "move_leader" and work.is_done([]):
        raise Broken("half-done", "it fails after it has moved the leader")
    if job == "site" and not state.is_healthy:
        return "fails, rightly"
    if state.needs_person in ("*", job):
        work.abandon()
        return "refuses"
    return f"refuses, and finishes after {_follow_advice(site, state, work)}"


def _follow_advice(site: Site, state: State, work: Work) -> str:
    """Run what the messages advise, and then the job again, until it succeeds. Return the commands."""
    tried: list[Advice] = []
    done: list[Command] = []
    while len(done) < MOST_COMMANDS:
        advice = choose_advice(site.runs[-1], tried, may_discard=state.may_discard)
        if not advice:
            break
        tried.append(advice)
        commands = list(advice.commands)
        if commands[-1].playbook != work.command.playbook or commands[-1].arguments[:1] != work.command.arguments[:1]:
            commands.append(work.command)
        for command in commands:
            done.append(command)
            if run_command(site, command):
                break
        else:
            _require_done(site, work, commands[-1])
            return "; ".join(command.line or " ".join([command.playbook, *command.arguments]) for command in done)
    work.abandon()
    raise Broken("dead-end", "it refuses, and no command that it prints lets it finish")


def _require_done(site: Site, work: Work, command: Command) -> None:
    limits = [value for flag, value in zip(command.arguments, command.arguments[1:]) if flag == "--limit"]
    hosts = limits[-1].split(",") if limits else site.members
    if not work.is_done([host for host in hosts if f"lost={host}" not in command.arguments]):
        raise Broken("exit-code", "it exits with 0, and its work is not done")


def run_pair(site: Site, pair: str) -> tuple[str, str]:
    """Return the verdict on a pair, and its reason."""
    name, _slash, job = pair.partition("/")
    with STATES[name].enter(site) as hosts:
        try:
            verdict = PASSED, judge(site, STATES[name], job, JOBS[job](site, hosts))
        except Broken as broken:
            verdict = FAILED, f"{broken}: {site.runs[-1].folder}/output"
        for finding in invariants.check_outages(site.clients.rounds):
            verdict = FAILED, finding.text
    return verdict


def main(folder: Path, collection: Path, pairs: list[str]) -> None:
    """Append a result for each pair to the file ``results``. End after one that leaves the cluster unusable."""
    site = Site(collection, folder)
    site.deploy()
    site.settle()
    for pair in pairs:
        site.say(pair)
        began, is_usable = time.monotonic(), True
        verdict, reason = UNDECIDED, ""
        try:
            verdict, reason = run_pair(site, pair)
            site.settle()
        except (Undecided, Broken, OSError) as error:
            traceback.print_exc()
            verdict, reason, is_usable = (FAILED if verdict != UNDECIDED else verdict), f"{reason}; {error}", False
        site.say(f"{verdict}: {pair} {reason}")
        with (folder / "results").open("a") as results:
            print(json.dumps([pair, verdict, reason, round(time.monotonic() - began)]), file=results)
        if not is_usable:
            return


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:])
