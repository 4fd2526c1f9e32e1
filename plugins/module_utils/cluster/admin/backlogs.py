# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses an election that would make a persistent subscription skip events.

A new leader skips unprocessed events in three ways (measured on 24.10.14 and 26.1.0):

- On filtered ``$all``, events that do not match the filter move the checkpoint past events that are still waiting.
- It takes the first matching event after a checkpoint for the checkpointed one, and drops it. That is wrong if the
  checkpoint is at an event that does not match.
- A group that starts at the end of its stream, and has no checkpoint yet, starts at the end again.

A group on ``$all`` is taken to have a filter unless it is known to have none. The server does not show the position of
the oldest waiting event, so if a consumer processes the events, the loss has to be proved from a series of samples.
"""

from __future__ import annotations

import collections
import enum
import typing as t

from ...common.errors import Again, EventStoreError, Playbook, Problem, Remedy, ServiceError
from ...common.wait import wait_until
from .groups import ALL, POLL_S, Group, Groups, Name

CODE = "subscription-would-skip"
OVERRIDE = "allow_skipped_events"
UNFILTERED = "eventstore_unfiltered_subscriptions"
REDELIVER = (
    "Any events that are skipped stay in the log. To have them delivered, use a gRPC client to create the group again "
    "with the same settings, starting at the last position that the application processed"
)
_KEPT_SAMPLES = 600
# Several busy groups are rarely drained at the same instant, so each may have been drained a few samples ago.
_DRAINED_SAMPLES = 4
# The checkpoint of a slow consumer jumps forward and back, so a proof also counts for some later samples.
_PROOF_SAMPLES = 20
_NAMED_GROUPS = 10

# Makes the command that continues a refused run, from the variables that it needs.
Rerun = t.Callable[[dict[str, str]], t.Union[Again, Playbook]]


class Risk(enum.Enum):
    """What an election would do to a group."""

    NONE = enum.auto()
    UNCERTAIN = enum.auto()
    SKIPS = enum.auto()


class Backlog:
    """The recent samples of one group. ``is_restored``: the group will get an earlier checkpoint, or none."""

    def __init__(self, *, is_restored: bool = False, may_have_filter: bool = True) -> None:
        self.samples: collections.deque[Group] = collections.deque(maxlen=_KEPT_SAMPLES)
        self._risks: collections.deque[Risk] = collections.deque(maxlen=_PROOF_SAMPLES)
        self._is_restored, self.may_have_filter = is_restored, may_have_filter

    def add(self, now: Group | None) -> None:
        """Record a sample; None if the group could not be read."""
        if now is None:
            self._risks.append(Risk.UNCERTAIN)
            return
        if self.samples and now.delivered < self.samples[-1].delivered:  # the group was reloaded
            self.samples.clear()
            self._risks.clear()
        self.samples.append(now)
        if self._is_filtered(now) and self._is_checkpoint_ahead(now):
            self._risks.append(Risk.SKIPS)
        elif not self.is_exposed or self._is_drained(now):
            self._risks.clear()
            self._risks.append(Risk.NONE)
        else:
            self._risks.append(Risk.UNCERTAIN)

    @property
    def is_exposed(self) -> bool:
        """Tell whether a new leader may skip an event that is unprocessed at the moment of the election."""
        if not self.samples:
            return True
        now = self.samples[-1]
        return self._is_filtered(now) or (now.starts_at_end and (self._is_restored or not now.checkpoint))

    @property
    def risk(self) -> Risk:
        recent = _DRAINED_SAMPLES if self.samples and self.samples[-1].connections else 1
        if Risk.NONE in list(self._risks)[-recent:]:
            return Risk.NONE
        return Risk.SKIPS if self.cause else Risk.UNCERTAIN

    @property
    def cause(self) -> str:
        """Say why a group that has not drained would skip events; "" if that is uncertain."""
        if Risk.SKIPS in self._risks:
            return "has a checkpoint ahead of unprocessed events"
        now = self.samples[-1] if self.samples else None
        if not (now and now.pending and now.shows_checkpoint):
            return ""
        if not now.checkpoint:
            is_behind = not now.connections or now.waiting > now.outstanding or self._is_stuck()
            return "has no checkpoint, and would start at the end again" if now.starts_at_end and is_behind else ""
        if not now.connections:
            return "has no consumer"
        return "gets no acknowledgements" if self._is_stuck() else ""

    def _is_filtered(self, now: Group) -> bool:
        return now.name.stream == ALL and self.may_have_filter

    def _is_checkpoint_ahead(self, now: Group) -> bool:
        """Tell whether the checkpoint covers all events known at some sample, although one of them is still pending."""
        return now.pending > 0 and any(
            then.pending > _count_settled(then, now) and () < then.last_known <= now.checkpoint for then in self.samples
        )

    def _is_drained(self, now: Group) -> bool:
        """Tell whether nothing is pending, or the first backlog is checkpointed and the consumers keep up."""
        first = self.samples[0]
        has_advanced = now.checkpoint > first.checkpoint and now.checkpoint >= first.last_known
        keeps_up = _count_settled(first, now) >= first.pending and now.waiting <= now.outstanding
        return now.is_live and (not now.pending or (has_advanced and keeps_up))

    def _is_stuck(self) -> bool:
        """Tell whether messages were pending all the time, and every delivery since can have been a repetition."""
        first, now = self.samples[0], self.samples[-1]
        if len(self.samples) == 1 or not all(each.pending for each in self.samples):
            return False
        if now.delivered == first.delivered:
            return now.pending >= first.pending
        keeps_up = now.last_known > first.last_known and now.waiting <= now.outstanding
        return now.checkpoint == first.checkpoint and now.buffered >= first.buffered and not keeps_up

    def format_counts(self) -> str:
        return self.samples[-1].counts if self.samples else "its state could not be read"


def _count_settled(then: Group, now: Group) -> int:
    """Return the most messages that can have been acknowledged or parked between two samples."""
    return now.delivered - then.delivered + then.outstanding - now.outstanding


def _watch(groups: Groups, wait_s: float, *, is_restored: bool = False) -> dict[Name, Backlog]:
    """Sample the groups until none is at risk, or for ``wait_s``. Return those that a new leader can harm."""
    names = groups.count_connections()
    filtered = groups.find_filtered(names)
    backlogs = {name: Backlog(is_restored=is_restored, may_have_filter=name in filtered) for name in names}

    def are_drained() -> bool:
        exposed = [name for name, backlog in backlogs.items() if backlog.is_exposed]
        found = groups.sample(exposed)
        for name in exposed:
            backlogs[name].add(found.get(name))
        return all(backlog.risk is Risk.NONE for backlog in backlogs.values())

    if not are_drained() and wait_s:  # reading all groups once can take longer than they may take to drain
        wait_until(are_drained, bool, timeout_s=wait_s, longest_pause_s=POLL_S)
    return {name: backlog for name, backlog in backlogs.items() if backlog.is_exposed}


def await_backlogs(
    groups: Groups,
    allowed: t.Collection[str],
    wait_s: float,
    *,
    show: t.Callable[[str], None] | None = None,
    rerun: Rerun = Again,
) -> list[str]:
    """Wait for the groups to drain and return warnings. Raise ServiceError if an election would make one skip events.

    ``allowed``: the names of groups that may skip events. ``show`` gets a line about the risk that no check can remove.
    """
    try:
        backlogs = _watch(groups, wait_s)
    except EventStoreError as error:
        return [f"Persistent subscriptions were not checked, and an election can make them skip events: {error}"]
    warnings, drained, refused = [], [], {}
    for name, backlog in backlogs.items():
        counts = backlog.format_counts()
        if backlog.risk is Risk.NONE:
            drained.append(name)
        elif backlog.risk is Risk.UNCERTAIN:
            condition = "has a filter" if backlog.may_have_filter else "starts at the end and has no checkpoint"
            warnings.append(
                f"If subscription {name} ({counts}) {condition}, the election may make it skip events. {REDELIVER}"
            )
        elif name.is_among(allowed):
            warnings.append(f"Subscription {name} ({counts}) will skip events, as {OVERRIDE} permits. {REDELIVER}")
        else:
            refused[name] = f"{name} ({counts}) {backlog.cause}"
    if refused:
        raise ServiceError.of(_report_refusal(refused, allowed, wait_s, rerun))
    if drained and show:
        show(_format_remaining_risk(drained))
    return warnings


def _report_refusal(refused: t.Mapping[Name, str], allowed: t.Collection[str], wait_s: float, rerun: Rerun) -> Problem:
    names = dict.fromkeys([*allowed, *(name.group if name.is_plain else "GROUP" for name in refused)])
    hint = "Start the consumers, and let them catch up. "
    if any(name.stream == ALL for name in refused):
        hint += (
            "A group on $all that has no filter resumes at its checkpoint. Filters can be read only with "
            f"EnableAtomPubOverHttp and an administrator's password; otherwise list such groups in {UNFILTERED}. "
        )
    return Problem(
        CODE,
        "A new leader would make persistent subscriptions skip events. "
        f"After {wait_s:g} s, {'; '.join(refused.values())}",
        hint + REDELIVER,
        remedies=[
            Remedy("To try again", rerun({})),
            Remedy("To continue anyway", rerun({OVERRIDE: ",".join(names)}), discards="the backlog of these groups"),
        ],
    )


def _format_remaining_risk(names: t.Sequence[Name]) -> str:
    more = f" and {len(names) - _NAMED_GROUPS} more" if names[_NAMED_GROUPS:] else ""
    return (
        f"Subscriptions that have caught up, but can miss an event that is written just before an election: "
        f"{', '.join(map(str, names[:_NAMED_GROUPS]))}{more}. This server defect affects groups on $all with a filter, "
        "and groups that start at the end and have no checkpoint. Only a pause of the writers rules it out."
    )


def warn_of_restore(groups: Groups, wait_s: float) -> list[str]:
    """Return a warning for each group whose backlog a restore may skip.

    A restore brings back the checkpoints of its time. Events that waited then and were processed since are not lost,
    and later events are dropped anyway, so only the present backlog is at risk. Nothing is refused: the consumer may
    be unable to run until the data are restored. Raise EventStoreError if the groups cannot be listed.
    """
    backlogs = _watch(groups, wait_s, is_restored=True)
    return [
        f"Subscription {name} ({backlog.format_counts()}) may skip its unprocessed events after the restore, although "
        f"they are restored. If possible, let its consumer catch up first. {REDELIVER}"
        for name, backlog in backlogs.items()
        if backlog.risk is not Risk.NONE
    ]
