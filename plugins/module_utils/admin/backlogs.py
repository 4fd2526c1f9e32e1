# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Refuses an election that would make a persistent subscription skip events.

On filtered ``$all``, events that do not match the filter move the checkpoint past events that are still waiting. A new
leader resumes at the checkpoint and never delivers them (measured on 24.10.14 and 26.1.0). The server shows neither the
filter nor the position of the oldest waiting event, so the loss has to be proved from a series of samples.
"""

from __future__ import annotations

import collections
import enum
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.admin.groups import ALL, POLL_S, Group, Groups
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import (
    Again,
    EventStoreError,
    Problem,
    Remedy,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.wait import wait_until

OVERRIDE = "allow_skipped_events"
REDELIVER = (
    "Skipped events stay in the log. To have them delivered, use a gRPC client to create the group again with the same "
    "filter, starting at the last position that the application processed"
)
_KEPT_SAMPLES = 600
# Several busy groups are rarely drained at the same instant, so each may have been drained a few samples ago.
_DRAINED_SAMPLES = 4
# The checkpoint of a slow consumer jumps forward and back, so a proof also counts for some later samples.
_PROOF_SAMPLES = 20


class Risk(enum.Enum):
    """What an election would do to a group."""

    NONE = enum.auto()
    UNCERTAIN = enum.auto()
    SKIPS = enum.auto()


class Backlog:
    """The recent samples of one group on ``$all``."""

    def __init__(self) -> None:
        self.samples: collections.deque[Group] = collections.deque(maxlen=_KEPT_SAMPLES)
        self._risks: collections.deque[Risk] = collections.deque(maxlen=_PROOF_SAMPLES)

    def add(self, now: Group | None) -> None:
        """Record a sample; None if the group could not be read."""
        if now is None:
            self._risks.append(Risk.UNCERTAIN)
            return
        if self.samples and now.delivered < self.samples[-1].delivered:  # the group was reloaded
            self.samples.clear()
            self._risks.clear()
        self.samples.append(now)
        if self._is_checkpoint_ahead(now):
            self._risks.append(Risk.SKIPS)
        elif self._is_drained(now):
            self._risks.clear()
            self._risks.append(Risk.NONE)
        else:
            self._risks.append(Risk.UNCERTAIN)

    @property
    def risk(self) -> Risk:
        recent = _DRAINED_SAMPLES if self.samples and self.samples[-1].connections else 1
        if Risk.NONE in list(self._risks)[-recent:]:
            return Risk.NONE
        return Risk.SKIPS if Risk.SKIPS in self._risks else Risk.UNCERTAIN

    def _is_checkpoint_ahead(self, now: Group) -> bool:
        """Tell whether the checkpoint covers all events known at some sample, although one of them is still pending."""
        if (now.waiting or now.outstanding) and () < now.last_known <= now.checkpoint:
            return True
        return now.buffered > 0 and any(
            then.buffered > now.delivered - then.delivered and () < then.last_known <= now.checkpoint
            for then in self.samples
        )

    def _is_drained(self, now: Group) -> bool:
        """Tell whether nothing waits, or the first backlog is gone and no more waits than consumers take at a time."""
        first = self.samples[0]
        has_advanced = now.checkpoint > first.checkpoint and now.delivered - first.delivered > first.waiting
        return now.is_live and (not now.waiting or (has_advanced and now.waiting <= now.outstanding))


def await_backlogs(groups: Groups, allowed: t.Collection[str], wait_s: float) -> list[str]:
    """Wait for the groups on ``$all`` to drain and return warnings. Raise ServiceError if one would skip events.

    ``allowed``: the names of groups that may skip events.
    """
    try:
        backlogs = {name: Backlog() for name in groups.count_connections() if name.stream == ALL}
    except EventStoreError as error:
        return [
            f"Persistent subscriptions on $all were not checked, and an election can make them skip events: {error}"
        ]

    def are_drained() -> bool:
        found = groups.sample(backlogs)
        for name, backlog in backlogs.items():
            backlog.add(found.get(name))
        return all(backlog.risk is Risk.NONE for backlog in backlogs.values())

    wait_until(are_drained, bool, timeout_s=wait_s, longest_pause_s=POLL_S)
    warnings, refused = [], {}
    for name, backlog in backlogs.items():
        text = f"{name} ({backlog.samples[-1].counts if backlog.samples else 'its state could not be read'})"
        if backlog.risk is Risk.UNCERTAIN:
            warnings.append(f"If subscription {text} has a filter, the election may make it skip events. {REDELIVER}")
        elif backlog.risk is Risk.SKIPS and (name.group in allowed or str(name) in allowed):
            warnings.append(f"Subscription {text} will skip events, as {OVERRIDE} permits. {REDELIVER}")
        elif backlog.risk is Risk.SKIPS:
            refused[name] = text
    if refused:
        again = Again({OVERRIDE: ",".join([*allowed, *(name.group if name.is_plain else "GROUP" for name in refused)])})
        problem = Problem(
            "subscription-would-skip",
            f"The leader was left in place, because an election would make {', '.join(refused.values())} skip events: "
            f"after {wait_s:g} s, the checkpoint is still ahead of events that no consumer has processed",
            f"Start the consumers, let them catch up, and try again. {REDELIVER}",
            remedies=[Remedy("To continue anyway", again, discards="the backlog of these groups")],
        )
        raise ServiceError.of(problem)
    return warnings


__all__ = ["OVERRIDE", "Backlog", "Risk", "await_backlogs"]
