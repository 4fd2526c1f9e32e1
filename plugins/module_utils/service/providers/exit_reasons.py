# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from a node's output why it has exited.

Exit codes do not tell: 0 is that of a node that truncates its log and wants to be started again, of one that the
leader has no place for, and of one without a licence; orderly stops exit with 0, 1 or 143 (measured on 23.10.6 to
26.1.0).
"""

from __future__ import annotations

import re
import typing as t


class End(t.NamedTuple):
    """The exit of a node. ``again``: it wants to be started again. ``final``: another start would fail the same way.

    ``reason`` and ``hint`` are for the operator; without a reason nothing is known but the output.
    """

    reason: str = ""
    hint: str = ""
    again: bool = False
    final: bool = False


# The node has more than the leader, truncates its log at the next start, and from 24.10 on exits once more after that.
_TRUNCATES = re.compile("(?i)offline truncation|Setting the truncate checkpoint to|Truncation successful")
# An empty node has proposed the election, and numbered the epoch from its own log (measured on 26.1.0). The elected
# node accepts that if its proposal.chk is behind its log, and exits before it writes (read in ElectionsService.cs).
_LOW_EPOCH = "new Epoch numbers must be greater than the Last Epoch"
WANTS_RESTART = f"{_TRUNCATES.pattern}|{_LOW_EPOCH}"
_ORDERLY = re.compile("Shut|Cancel|Received|WhatIf")
_SURPLUS = "SURPLUS OF NODES IN THE CLUSTER"
_LICENCE = re.compile("Shutting down due to licensing error: (.+)")
# systemd's own line in the journal of a unit.
_STATUS = re.compile(r"Main process exited, code=\w+, status=(\d+)")
EARLY_SIGTERM = "143"
EARLY_SIGTERM_LINE = f"Main process exited, code=exited, status={EARLY_SIGTERM}"
_OOM_KILL = re.compile("killed by the OOM killer|Failed with result 'oom-kill'")
_SIGNALLED = {
    "9": "it was killed by SIGKILL, possibly because memory ran out: see journalctl -k",
    EARLY_SIGTERM: "it was stopped by SIGTERM before it answered",
}
# [pid,thread,time,LEVEL] text; from 24.x on the text begins with its source, in 30 columns.
_LINE = re.compile(r"\[ *\d+, *\d+,[\d:.]+,(?P<level>[A-Z]{3})\] (?:\S+ {2,})?(?P<text>.*)")
_CRASH = re.compile(r"Unhandled exception\. (.+)")
# What these lines are about is in the line after them.
_EMPTY = re.compile(
    "Exiting$|Exiting with exit code|Error occurred during setup|Host terminated|Hosting failed|Found unknown options"
)
_REASONS = 3
EXIT_REASON = "Exit reason:"
# The detail, if there is one, is on the next line. Each later log entry begins with a bracket.
_EXIT = re.compile(rf"(?:Exiting with exit code: -?\d+\.\s+)?{EXIT_REASON}.*(?:\n(?!\[|Exiting|\S+\.service: ).+)?")
# Where an exception was thrown. Its first line has the message, and the end of its stack tells nothing.
_STACK = re.compile(r"\s*(?:at \S|--- End of )")
_COMPLAINTS = ("WRN", "ERR", "FTL")
# What the built-in manager logs of a node that does not run, or did not for long.
_OF_NODE = re.compile(
    r"node (?P<name>\S+) (?P<what>(?P<held>is not started): .+|(?P<freed>can be started): .+|failed \d+ times .+|"
    r"exited after (?P<ran_s>[\d.]+) s .+)"
)
_SAYS_TRUNCATES = "It truncates its database"
_QUICK_S, _QUICK_ENDS = 60.0, 3
# Lines of systemd in the journal of a unit. It announces only a stop that someone has asked for.
_STARTED, _STOPPING = re.compile(r"Start(ing|ed) .*\.$"), re.compile(r"Stopping .*\.\.\.$")
_SHUT_DOWN = "IS SHUT DOWN"
_STAMP = re.compile(r"\[ *(?P<pid>\d+), *\d+,(?P<hours>\d\d):(?P<minutes>\d\d):[\d.]+[,\]]")
_CAUSE_MINUTES = 2  # a node that went on for longer after an error has survived it


def read(output: str) -> End:
    """Find why a node has exited, in all that it printed since its start."""
    if _OOM_KILL.search(output):
        return End("the kernel killed it because memory ran out", "Add memory, or reduce the caches of the node")
    if _LOW_EPOCH in output:
        return End(
            "it was elected with too low an epoch number, which a node without data had proposed",
            "Its data is intact. Start it again, for another election",
            again=True,
        )
    if _TRUNCATES.search(output):
        return End("the node must restart to truncate its log to the leader's position", "Start it again", again=True)
    if _SURPLUS in output:
        return End(
            "the leader has no place for it: the cluster already has as many voting nodes as ClusterSize of the leader",
            "Remove a voting node, or set ReadOnlyReplica: true (eventstore_role: read_only) for this one. To grow "
            "the cluster, restart the others with the new ClusterSize first",
            final=True,
        )
    licence = _LICENCE.search(output)
    if licence:
        return End(licence[1].strip(), "Remove the section from the options, or set a licence key", final=True)
    reasons = list(dict.fromkeys(_find_errors(output.splitlines())))[-_REASONS:]
    said = _read_exit_reason(output)
    if not reasons and said and not _ORDERLY.match(said):  # up to 5.x, lines have no level
        reasons = [said]
    status = _STATUS.findall(output)[-1:]
    return End("; ".join(reasons or filter(None, map(_SIGNALLED.get, status))))


def read_last_exit(output: str) -> End:
    """Find why the last process of a service has exited, in output that may go back much further.

    A healthy node logs errors too, so they are no reason if it was stopped, was killed, or went on after them.
    """
    lines = _select_last_process(output.splitlines())
    if any(map(_STOPPING.match, lines)):
        return End()
    recent = "\n".join(_select_last_minutes(lines))
    end, said = read(recent), _read_exit_reason(recent)
    if _STATUS.findall(recent)[-1:] == ["9"] and not said and not _OOM_KILL.search(recent):
        return End(_SIGNALLED["9"])
    is_orderly = _ORDERLY.match(said) if said else _SHUT_DOWN in recent and ",FTL] " not in recent
    return End() if is_orderly and not (end.again or end.final) else end


def select_since_stop(output: str) -> str:
    """Return what a service has printed since it was last stopped on request."""
    lines = output.splitlines()
    stops = [number for number, line in enumerate(lines) if _STOPPING.match(line)]
    return "\n".join(lines[max(stops, default=0) :])


def _select_last_process(lines: t.Sequence[str]) -> t.Sequence[str]:
    """Return the lines from the last start on, as systemd announces it or as another pid shows it."""
    first, pid = 0, ""
    for number, line in enumerate(lines):
        stamp = _STAMP.match(line)
        if _STARTED.match(line):
            first, pid = number, ""
        elif stamp:
            first, pid = number if pid not in ("", stamp["pid"]) else first, stamp["pid"]
    return lines[first:]


def _select_last_minutes(lines: t.Sequence[str]) -> t.Sequence[str]:
    """Return the lines after the last one that is much older than the end. Their times have no date."""
    end = None
    for number in reversed(range(len(lines))):
        stamp = _STAMP.match(lines[number])
        if stamp:
            minute = 60 * int(stamp["hours"]) + int(stamp["minutes"])
            end = minute if end is None else end
            if (end - minute) % (24 * 60) > _CAUSE_MINUTES:
                return lines[number + 1 :]
    return lines


def _read_exit_reason(output: str) -> str:
    return " ".join(select_exit_reason(output)).partition(EXIT_REASON)[2].strip(' "')


def select_exit_reason(output: str) -> list[str]:
    """Return the lines in which the node last said why it exits. It keeps logging after them."""
    return [line.strip() for said in _EXIT.findall(output)[-1:] for line in said.splitlines()]


def select_last_lines(output: str, count: int) -> list[str]:
    """Return the last lines that may say what is wrong: errors and warnings, with the message of an exception.

    If the node names no levels, or had no complaint, return its last lines. At each start a node prints hundreds of
    lines of options after one line of information, so what follows such a line is left out.
    """
    complaints, others, is_complaint = [], [], True
    for line in output.splitlines():
        match = _LINE.match(line)
        is_complaint = match["level"] in _COMPLAINTS if match else is_complaint or bool(_CRASH.search(line))
        if line.strip() and not _STACK.match(line):
            if is_complaint:
                complaints.append(line.strip())
            elif match:
                others.append(line.strip())
    return (complaints or others)[-count:]


class NodeFailure(t.NamedTuple):
    """A manager's message about a node. ``has_exited``: false if the manager has refused to start the node."""

    text: str
    has_exited: bool


def has_node_exited(output: str) -> bool:
    """Tell whether a manager has logged that one of its nodes exited."""
    return any(match["ran_s"] for match in _OF_NODE.finditer(output))


def read_manager_output(output: str) -> dict[str, NodeFailure]:
    """Map each node that is not started, or keeps exiting, to the last message of its manager about it."""
    last_messages: dict[str, NodeFailure] = {}
    quick: dict[str, int] = {}
    for match in filter(None, map(_OF_NODE.search, output.splitlines())):
        name, ran_s = match["name"], match["ran_s"]
        is_quick = ran_s and float(ran_s) < _QUICK_S and _SAYS_TRUNCATES not in match["what"]
        quick[name] = quick.get(name, 0) + 1 if is_quick else 0
        last_messages.pop(name, None)
        if (not ran_s and not match["freed"]) or quick[name] >= _QUICK_ENDS:
            last_messages[name] = NodeFailure(match["what"], has_exited=not match["held"])
    return last_messages


def _find_errors(lines: t.Sequence[str]) -> t.Iterator[str]:
    """Yield the errors, with the first line of an exception where a line alone says nothing."""
    for line, following in zip(lines, [*lines[1:], ""]):
        crash, match = _CRASH.search(line), _LINE.match(line)
        if crash:
            yield crash[1]
        elif match and match["level"] in ("ERR", "FTL"):
            says_nothing = _EMPTY.match(match["text"])
            if not says_nothing:
                yield match["text"].strip()
            elif following.strip() and not _LINE.match(following):
                yield following.strip()
