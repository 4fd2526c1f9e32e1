# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds persistent subscriptions that are stalled or have parked messages. All findings are warnings."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ...common.errors import Playbook, Problem, Remedy
from ...common.wait import wait_until
from .groups import ALL, POLL_S, Group, Groups, Name

RECONNECT_S = 15.0  # the Python client needed 6 s after an election
NO_CONSUMER = "subscription-no-consumer"
NOT_DELIVERING = "subscription-not-delivering"
NOT_ACKNOWLEDGED = "subscription-not-acknowledged"
REPLAY_STUCK = "subscription-replay-stuck"
CLEAR_REPLAY = "Update the group with a client or in the web UI, which ends a replay that is stuck"
_STALLS = (
    Problem(
        NO_CONSUMER, "has waiting events and no consumer", "Start its consumer, or delete the group if it is not used"
    ),
    Problem(
        NOT_DELIVERING,
        "has a consumer, but the server delivers nothing",
        "Reconnect the consumer. If that does not help, move the leader",
    ),
    Problem(NOT_ACKNOWLEDGED, "gets no acknowledgements", "Check the log of its consumer, and restart it"),
    Problem(REPLAY_STUCK, "does not finish replaying its parked messages", CLEAR_REPLAY),
)


def find_stall(first: Group, now: Group, seconds: float) -> str:
    """Return the problem code for two samples taken ``seconds`` apart, or "" if the group is not stalled."""
    sent = now.delivered - first.delivered
    if sent < 0:  # there was an election
        return ""
    if not (sent or first.outstanding or now.outstanding) and first.waiting and now.waiting:
        return NOT_DELIVERING if first.connections and now.connections else NO_CONSUMER
    if _may_have_stopped_reading(first, now) and now.last_known > first.last_known:
        return NOT_DELIVERING
    if _may_be_unacknowledged(first, now, seconds) and _is_checkpoint_overdue(first, now):
        return NOT_ACKNOWLEDGED
    return REPLAY_STUCK if first.is_replaying and now.is_replaying and first.retrying == now.retrying == 0 else ""


def _may_have_stopped_reading(first: Group, now: Group) -> bool:
    """Tell whether a connected group stands still with empty buffers, although it seems to be behind."""
    if first.pending or now.pending or not (first.connections and now.connections):
        return False
    if (first.delivered, first.checkpoint) != (now.delivered, now.checkpoint):
        return False
    if now.name.stream == ALL or not (now.checkpoint and now.last_known):
        return not now.is_live
    return not now.is_live or now.last_known[0] - now.checkpoint[0] >= max(now.min_checkpoint_count, 1)


def _may_be_unacknowledged(first: Group, now: Group, seconds: float) -> bool:
    """Below the message timeout, a dead consumer cannot be told from a slow one."""
    has_outstanding = bool(first.outstanding and now.outstanding)
    return seconds > first.acknowledge_s and has_outstanding and first.checkpoint == now.checkpoint


def _is_checkpoint_overdue(first: Group, now: Group) -> bool:
    """Tell whether enough was delivered for a new checkpoint, or the same messages were delivered again."""
    unsaved = first.outstanding
    if first.name.stream != ALL and first.is_live and first.checkpoint and first.last_known:
        unsaved = first.last_known[0] - first.buffered - first.checkpoint[0]
    has_no_input = not first.waiting and (first.last_known, first.parked) == (now.last_known, now.parked)
    return unsaved >= first.min_checkpoint_count or (now.delivered > first.delivered and has_no_input)


def check_groups(groups: Groups, names: t.Collection[Name], watch_s: float) -> t.Iterator[Problem]:
    """Yield the problems of these groups. Only groups that look stalled are sampled again, for up to ``watch_s``."""
    first = groups.sample(names)
    latest, began = dict(first), time.monotonic()

    def is_suspect(name: Name) -> bool:
        pair = first[name], latest[name]
        return (
            bool(find_stall(*pair, watch_s))
            or _may_be_unacknowledged(*pair, watch_s)
            or _may_have_stopped_reading(*pair)
        )

    suspects = set(filter(is_suspect, first))
    unread = {name for name in names if name not in first}

    def are_cleared() -> bool:
        found = groups.sample(suspects)
        latest.update(found)
        unread.update(suspects - found.keys())
        suspects.intersection_update(name for name in found if is_suspect(name))
        return not suspects

    wait_until(are_cleared, bool, timeout_s=watch_s, longest_pause_s=POLL_S)
    seconds = time.monotonic() - began
    for name, group in latest.items():
        stall = find_stall(first[name], group, seconds) if name in suspects else ""
        has_parked = groups.find_parked(name) if group.parked is None else False
        if has_parked is None:
            unread.add(name)
        yield from report_group(group, stall, has_parked=bool(has_parked))
    if unread:
        others = f" and {len(unread) - 1} more" if len(unread) > 1 else ""
        yield Problem("subscriptions-unknown", f"could not read the state of {min(unread)}{others}", "Check again")


def report_group(group: Group, stall: str, *, has_parked: bool = False) -> t.Iterator[Problem]:
    """Yield the problems of one group. ``stall``: the result of ``find_stall``. ``has_parked``: although uncounted."""
    if stall:
        (problem,) = (each for each in _STALLS if each.code == stall)
        hint = problem.hint
        if group.name.stream == ALL and group.waiting:
            hint += ". If the group has a filter, an election can make it skip its backlog"
        elif group.starts_at_end and group.shows_checkpoint and group.pending and not group.checkpoint:
            hint += ". It starts at the end and has no checkpoint, so an election makes it skip its backlog"
        yield replace(problem, text=f"{group.name} {problem.text} ({group.counts})", hint=hint)
    if group.parked or has_parked:
        replay = Playbook("replay_parked", {"replay_stream": group.name.stream, "replay_group": group.name.group})
        yield Problem(
            "subscription-parked",
            f"{group.name} has parked messages ({group.counts})",
            "Fix what made the consumer fail",
            remedies=[Remedy("To replay them", replay)] if group.name.is_plain else [],
        )


def check_reconnected(groups: Groups, before: t.Mapping[Name, int]) -> t.Iterator[Problem]:
    """Yield the groups that have fewer consumers at a new leader than ``before`` the election.

    23.10 never answers a consumer that subscribes before the leader has loaded its groups.
    """

    def find_short() -> dict[Name, int]:
        counts = {**dict.fromkeys(before, 0), **groups.count_connections()}
        return {name: counts[name] for name in before if counts[name] < before[name]}

    short = wait_until(find_short, lambda found: not found, timeout_s=RECONNECT_S, longest_pause_s=POLL_S).last
    for name, count in short.items():
        text = f"{count} of {before[name]} consumers of {name} have reconnected within {RECONNECT_S:g} s"
        yield Problem(NO_CONSUMER, text, "Restart the consumers of this group: they can hang without an error")


def check_resumed(groups: Groups, before: t.Collection[str], watch_s: float) -> t.Iterator[Problem]:
    """Yield the groups that had a consumer ``before`` a restart, and now have none or are stalled."""

    def count() -> dict[Name, int]:
        return {name: number for name, number in groups.count_connections().items() if str(name) in before}

    found = wait_until(count, lambda now: all(now.values()), timeout_s=RECONNECT_S, longest_pause_s=POLL_S).last
    for name in (name for name in found if not found[name]):
        text = f"{name} had a consumer earlier in this run, and none has reconnected within {RECONNECT_S:g} s"
        yield Problem(NO_CONSUMER, text, "Restart its consumer. Consumers must subscribe again after every election")
    connected = [name for name in found if found[name]]
    yield from (each for each in check_groups(groups, connected, watch_s) if each.code != "subscription-parked")
