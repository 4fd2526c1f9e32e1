# SPDX-License-Identifier: GPL-3.0-or-later
"""The invariants are pure functions of what was seen. Each yields what is wrong."""

from __future__ import annotations

import re
import typing as t


class Finding(t.NamedTuple):
    """A broken invariant. Shrinking looks for the same ``rule`` again."""

    rule: str
    text: str


class Broken(Exception):
    """An invariant is broken so that the sequence cannot go on."""

    def __init__(self, rule: str, text: str) -> None:
        super().__init__(text)
        self.finding = Finding(rule, text)


class Undecided(Exception):
    """The time ran out, or the soak's own preparation failed. That says nothing about the collection."""


class Ack(t.NamedTuple):
    """An acknowledged event, with its number in the stream."""

    event: str
    number: int


class Backup(t.NamedTuple):
    """A backup as a node would open it. ``damage`` says why it does not open."""

    machine: str
    name: str
    database: str = ""
    position: int = 0
    events: frozenset[str] = frozenset()
    damage: str = ""


def find_new_history(acks: t.Sequence[Ack], since: int) -> int | None:
    """Return the index of the first event after ``since`` that went to a restored log: its number is not a new one."""
    for index in range(max(since, 1), len(acks)):
        if acks[index].number <= acks[index - 1].number:
            return index
    return None


def check_events(expected: t.AbstractSet[str], found: t.Mapping[str, t.AbstractSet[str]]) -> t.Iterator[Finding]:
    for place, events in found.items():
        if expected - events:
            yield Finding("events", f"{place} lacks {len(expected - events)} of {len(expected)} acknowledged events")


def check_outages(rounds: t.Sequence[t.AbstractSet[str]]) -> t.Iterator[Finding]:
    """Two nodes must not be down in two rounds in a row. One round asks them one after the other, and proves less."""
    for earlier, later in zip(rounds, rounds[1:]):
        if len(earlier & later) > 1:
            yield Finding("two-down", f"{' and '.join(sorted(earlier & later))} were down at once")
            return


def check_bystanders(placed: t.Mapping[str, bytes], found: t.Mapping[str, list[bytes]]) -> t.Iterator[Finding]:
    """``found`` has the contents of all files of that name in or below its directory, where it may be set aside."""
    lost = [place for place, content in placed.items() if content not in found[place]]
    if lost:
        yield Finding("bystander", f"{len(lost)} foreign files were deleted or changed: {', '.join(lost[:6])}")


def check_second_loss(
    stopped: t.Sequence[str], rebooted: t.Sequence[str], *, takes_writes: bool
) -> t.Iterator[Finding]:
    """Once a second host is lost, the other two are the quorum: both must run in the end, and neither be stopped."""
    if stopped:
        yield Finding("second-loss", f"the node of {', '.join(stopped)} was stopped, although the quorum needs it")
    if rebooted:
        yield Finding("second-loss", f"{', '.join(rebooted)} was rebooted, although the quorum needs its node")
    if not takes_writes:
        yield Finding("second-loss", "the two hosts that are left take no writes after the run")


def check_no_change(code: int, output: str) -> t.Iterator[Finding]:
    changed = re.findall(r"^(\S+) +: ok=\d+ +changed=[1-9]", output, re.MULTILINE)
    if code:
        yield Finding("site-check", f"site --check ends with {code}")
    elif changed:
        yield Finding("site-check", f"site --check would change {', '.join(changed)}")


def check_summary(output: str, done: t.Mapping[str, bool], failed: str) -> t.Iterator[Finding]:
    """The last summary of a failed run names as done only machines that are, and all of them but the failed one."""
    lines = re.findall(r'^[ "-]*(\w+: [^:\n]+ on (none|node\d(?:, node\d)*))"?,?$', output, re.MULTILINE)
    finished = {machine for machine, is_done in done.items() if is_done}
    if not lines:
        if finished - {failed}:
            yield Finding("summary", f"no summary says that the work is done on {', '.join(sorted(finished))}")
        return
    line, named = lines[-1][0], set(lines[-1][1].split(", ")) & set(done)
    if named - finished or finished - named - {failed}:
        yield Finding("summary", f"it says {line!r}, and the work is done on {', '.join(sorted(finished)) or 'none'}")


def check_remaining_steps(output: str, done: t.Mapping[str, bool], failed: str) -> t.Iterator[Finding]:
    """In place of a summary, scale lists its remaining steps. They start or stop just the hosts that are not done."""
    _before, task, shown = output.rpartition("TASK [Choose the next step]")
    if not task or "\nTASK [" not in shown:
        return  # it has failed before it knew them
    named = set(re.findall(r"^(?:start|stop) (node\d)/", shown, re.MULTILINE))
    wrong = [host for host, is_done in done.items() if is_done == (host in named) and host != failed]
    if wrong:
        yield Finding("summary", f"the last list of steps is wrong about {', '.join(wrong)}")


def check_secrets(secrets: t.Iterable[str], texts: t.Mapping[str, str]) -> t.Iterator[Finding]:
    for secret in secrets:
        places = [place for place, text in texts.items() if secret in text]
        if places:
            yield Finding("secret", f"{secret} is in {', '.join(places)}")


def check_soundness(backups: t.Iterable[Backup], damaged: t.Container[tuple[str, str]]) -> t.Iterator[Finding]:
    """``damaged`` has machine and name of the backups that the soak has damaged itself."""
    for backup in backups:
        if backup.damage and (backup.machine, backup.name) not in damaged:
            yield Finding("backup-damaged", f"{backup.name} on {backup.machine} does not restore: {backup.damage}")


def check_retention(before: t.Iterable[Backup], after: t.Collection[Backup]) -> t.Iterator[Finding]:
    """A sound backup may go only if its machine keeps one of the same database whose log is as long."""
    for gone in before:
        kept = [backup for backup in after if backup.machine == gone.machine]
        if gone.damage or gone.name in [backup.name for backup in kept]:
            continue
        if not any(backup.database == gone.database and backup.position >= gone.position for backup in kept):
            yield Finding("retention", f"{gone.name} was removed, the longest log of its database on {gone.machine}")


def check_made(made: t.Sequence[Backup], expected: t.AbstractSet[str]) -> t.Iterator[Finding]:
    """After a success there is a new backup, with all events that were acknowledged before it began."""
    if not made:
        yield Finding("no-backup", "the backup is called a success, and there is no new one")
    yield from check_events(expected, {f"backup {backup.name}": backup.events for backup in made if not backup.damage})


def check_sent(made: Backup, copy: Backup | None) -> t.Iterator[Finding]:
    """After a successful send job the store has the backup that was just made."""
    if copy is None or (copy.events, copy.damage) != (made.events, made.damage):
        yield Finding("not-sent", f"the send job of {made.machine} succeeded, and {made.name} is not in the store")
