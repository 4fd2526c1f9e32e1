# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who has only the messages: after a refusal, the next command is the first one that the message names."""

from __future__ import annotations

import re
import typing as t

from tests.faults.soak.cluster import Cluster
from tests.faults.soak.invariants import Broken
from tests.faults.soak.runs import Run
from tests.support.advice import Advice, Command, read_advice

MOST_COMMANDS = 3


def choose_advice(run: Run, tried: t.Container[Advice], *, may_discard: bool) -> Advice | None:
    """Return the first new remedy of the last error; of the whole output, if that error has none."""
    errors = re.split(r"(?m)^(?=\[ERROR\]|fatal:|failed:)", run.output)
    last_error = [error for error in errors if "See the error above." not in " ".join(error.split())][-1]
    offered = read_advice(last_error, run.command) or read_advice(run.output, run.command)
    return next((advice for advice in offered if advice not in tried and (may_discard or not advice.discards)), None)


def run_command(cluster: Cluster, command: Command) -> int:
    if command.playbook:
        return cluster.play(command.playbook, *command.arguments)
    if command.machine not in cluster.hosts:
        raise Broken("advice", f"a message does not say on which machine to run {command.line}")
    cluster.say(f"  {command.machine}# {command.line}")
    done = cluster.hosts[command.machine].enter("sh", "-c", command.line)
    if done.returncode:
        raise Broken("advice", f"the advised {command.line} fails on {command.machine}: {done.stderr.strip()}")
    return 0


def get_out(cluster: Cluster, first: Command, is_well: t.Callable[[], bool], *, may_discard: bool = False) -> None:
    """Run a command, and then what the messages advise, until all is well. Without advice, the command is repeated."""
    code = run_command(cluster, first)
    tried: list[Advice] = []
    waiting: list[Command] = []
    for _number in range(MOST_COMMANDS):
        if not code and not waiting and is_well():
            return
        if code or not waiting:
            advice = choose_advice(cluster.runs[-1], tried, may_discard=may_discard)
            tried += [advice] if advice else []
            waiting = list(advice.commands if advice else [first])
            if not waiting[-1].playbook:  # who has mended a machine repeats what was refused
                waiting.append(cluster.runs[-1].command)
        code = run_command(cluster, waiting.pop(0))
    if code or waiting or not is_well():
        text = f"{MOST_COMMANDS} advised commands after {first.playbook} do not lead out: {cluster.runs[-1].folder}"
        raise Broken("dead-end", text)
