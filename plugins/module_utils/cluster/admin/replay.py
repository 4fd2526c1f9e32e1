# SPDX-License-Identifier: GPL-3.0-or-later
"""Replays the parked messages of one group in batches, and parks a batch again if it may have been lost.

Measured on 24.10.14 and 26.1.0: ``replayParked?stopAt=N`` always answers 200. It moves the messages below event number
N of the parked stream into the leader's memory, where an election loses them, and makes the stream begin at N. A lower
N therefore parks messages again. N = 0 blocks all later replays, so message 0 cannot be parked again. From
26.1.1 on, no message can. Such messages are replayed one at a time, so that an error can name the one in doubt.
"""

from __future__ import annotations

import contextlib
import re
import time
import typing as t

from ...common import server_traits
from ...common.errors import Again, EventStoreError, GossipError, Problem, Remedy
from ...common.untrusted_input import make_printable
from ...common.wait import wait_until
from .client import Admin, Unauthorized
from .group_health import CLEAR_REPLAY
from .groups import POLL_S, Group, Groups, Name

if t.TYPE_CHECKING:
    from ..gossip.view import ClusterView, Target

BATCH = 50
PATIENCE_S = 30.0  # without progress, in addition to the group's message timeout
LONGEST_TIMEOUT_S = 600.0  # a group can have no message timeout at all
ELECTION_S = 90.0


class _Interrupted(Exception):
    """A batch has failed. ``resume``: the number to continue at; ``is_parked``: whether that is still parked."""

    def __init__(self, text: str, hint: str, resume: int | None, *, is_parked: bool = True) -> None:
        super().__init__(text)
        self.hint, self.resume, self.is_parked = hint, resume, is_parked


class Replay:
    """The replay of one group. ``look`` returns the current view of the cluster; ``show`` prints progress."""

    def __init__(
        self, look: t.Callable[[], ClusterView], admin: Admin, name: Name, show: t.Callable[[str], None]
    ) -> None:
        self._look, self._admin, self._name, self._show = look, admin, name, show
        self._leader, self._epoch = self._find_leader()
        self._parks_again = server_traits.traits(admin.version).parks_again
        self.warnings: set[str] = set()

    def run(self, *, limit: int | None = None, start: int | None = None, check: bool = False) -> tuple[range, int]:
        """Return the event numbers that were replayed, and how many messages were left because of ``limit``.

        ``start``: an earlier event number, from which messages that were already replayed are parked again first.
        """
        self._require_group()
        parked = self._find_parked()
        if start is not None and start > parked.start:
            text = f"cannot start at number {start}: only messages below {parked.start} were replayed before"
            raise self._refuse(text, "Leave out replay_from to replay from the first parked message")
        wanted = range(parked.start if start is None else start, parked.stop)
        if wanted.start < parked.start and not self._parks_again:
            text = f"cannot start at number {start}: version {self._admin.version} cannot park a replayed message again"
            raise self._refuse(text, "Leave out replay_from to replay from the first parked message")
        chosen = wanted[:limit]
        if chosen:
            self._require_consumer()
        if chosen and not check:
            if chosen.start < parked.start and not self._park_again(chosen.start):
                raise self._refuse(f"number {start} could not be parked again", "A scavenge may have removed it")
            self._replay_all(chosen, has_limit=limit is not None, has_start=start is not None)
            self._warn_of_new_failures(parked.stop)
        return chosen, len(wanted) - len(chosen)

    def _replay_all(self, chosen: range, *, has_limit: bool, has_start: bool) -> None:
        first = chosen.start
        try:
            while first < chosen.stop:
                stop = min(first + (BATCH if self._can_park(first) else 1), chosen.stop)
                self._replay(range(first, stop))
                first = stop
        except _Interrupted as error:
            remedies = []
            if error.resume is not None and error.resume < chosen.stop:
                # The original options would repeat messages, or exceed the limit.
                variables = {"replay_limit": str(chosen.stop - error.resume)} if has_limit else {}
                if has_start or not error.is_parked:
                    variables["replay_from"] = str(error.resume)
                remedies = [Remedy("To continue", Again(variables))]
            text = f"the replay stopped after {first - chosen.start} messages: {error}"
            raise GossipError.of(Problem("replay-interrupted", text, error.hint, str(self._name), remedies)) from None

    def _can_park(self, number: int) -> bool:
        return self._parks_again and number > 0

    def _warn_of_new_failures(self, end: int) -> None:
        with contextlib.suppress(EventStoreError):  # the replay itself is complete
            if (count := self._find_end() - end) > 0:
                self.warnings.add(f"{self._name} parked {count} more during the replay: its consumer is still failing")

    def _refuse(self, text: str, hint: str) -> GossipError:
        return GossipError.of(Problem("replay-refused", text, hint, str(self._name)))

    def _require_group(self) -> None:
        names = Groups(self._leader, self._admin).count_connections()
        if self._name not in names:
            nearest = sorted(names, key=lambda name: (set(name).isdisjoint(self._name), name))[:10]
            hint = f"Existing groups include {', '.join(map(str, nearest))}" if names else "The cluster has no groups"
            raise self._refuse("there is no such group", hint)

    def _require_consumer(self) -> Group:
        group = self._sample()
        if group.is_replaying:
            raise self._refuse("another replay is running", f"Wait for it. If it does not end: {CLEAR_REPLAY}")
        if not group.connections:
            text = "no consumer is connected, and an election would lose replayed messages while they wait"
            raise self._refuse(text, "Start the consumer first")
        return group

    def _find_leader(self) -> tuple[Target, object]:
        """Return the leader, and a value that changes with every election."""
        leader = self._look().master
        if not (leader and leader.target and leader.own):
            raise GossipError("the cluster has no leader")
        return leader.target, (leader.own.instance_id, leader.own.epoch_number)

    def _sample(self) -> Group:
        group = Groups(self._leader, self._admin).sample([self._name]).get(self._name)
        leader = self._look().master  # there is none while an election lasts
        if not (leader and leader.own) or (leader.own.instance_id, leader.own.epoch_number) != self._epoch:
            raise GossipError("there was an election, or the leader was lost")
        if group is None:
            raise GossipError("the leader did not report the state of the group")
        return group

    def _read_feed(self, page: str) -> dict[str, t.Any]:
        return Groups(self._leader, self._admin).read_parked_page(self._name, page)

    def _find_source(self, number: int) -> str:
        """Return NUMBER@STREAM of the event that is parked under this number, or "" if none is."""
        entries = self._read_feed(f"{number}/forward").get("entries")
        return make_printable(str(entries[0].get("title") or "unknown"), 300) if entries else ""

    def _find_end(self) -> int:
        """Return the event number that the next parked message will get."""
        head = self._read_feed("head/backward")
        last = re.match(r"(\d{1,18});", str(head.get("eTag")))
        if not last and head.get("entries"):
            raise self._refuse("the leader did not report the number of the last parked message", "")
        return int(last[1]) + 1 if last else 0

    def _find_parked(self) -> range:
        """Find the event numbers of the parked messages by bisection: the group's count can be 0 after an election."""
        end = self._find_end()
        low, high = 0, end
        while low < high:
            middle = (low + high) // 2
            low, high = (low, middle) if self._find_source(middle) else (middle + 1, high)
        return range(low, end)

    def _send(self, stop_at: int) -> None:
        path = f"/subscriptions/{self._name.path}/replayParked?stopAt={stop_at}"
        answer = self._admin.send("POST", self._leader, path)
        if answer.status != 200:
            raise GossipError(f"POST {path}: HTTP status {answer.status}", where=self._leader.label)

    def _replay(self, batch: range) -> None:
        try:
            before, source = self._require_consumer(), self._find_source(batch.start)
        except EventStoreError as error:
            raise _Interrupted(error.problem, "The others are still parked", batch.start) from None
        if not source:  # a stopAt below that of the other replay would park its messages again
            raise _Interrupted(f"someone else has replayed number {batch.start}", "Let that replay finish", None)
        which = f"numbers {batch.start} to {batch[-1]}, beginning with" if batch[1:] else f"number {batch.start},"
        self._show(f"{self._name}: replaying {which} event {source}")
        try:
            self._send(batch.stop)
            self._await_batch(batch, before)
        except EventStoreError as error:
            is_parked = self._park_again(batch.start)
            if is_parked and isinstance(error, Unauthorized):
                raise
            numbers = f"Numbers {batch.start} to {batch[-1]}"
            if is_parked:
                hint = f"{numbers} are parked again, so none is lost, but the consumer may get them twice"
            elif self._can_park(batch.start):
                hint = f"{numbers} may be unprocessed, and could not be parked again. Do not scavenge until they are"
            else:
                hint = (
                    f"Number {batch.start} cannot be parked again. Check that the application processed event {source}"
                )
                raise _Interrupted(error.problem, hint, batch.stop) from None
            raise _Interrupted(error.problem, hint, batch.start, is_parked=is_parked) from None

    def _await_batch(self, batch: range, before: Group) -> None:
        """Wait until the batch has left the parked stream and is acknowledged. Raise GossipError if it is not."""
        if not wait_until(lambda: not self._find_source(batch[-1]), bool, timeout_s=PATIENCE_S).ok:
            raise GossipError("the server accepted the request, but replayed nothing")
        timeout_s = min(before.acknowledge_s, LONGEST_TIMEOUT_S)
        last, progressed = before, time.monotonic()
        fewest: tuple[float, float] = (float("inf"), 0)

        def is_done() -> bool:
            nonlocal last, fewest, progressed
            now = self._sample()
            if now.delivered < last.delivered or not now.connections:
                raise GossipError("the consumer was disconnected")
            last = now
            if (now.retrying, now.outstanding) < fewest:
                fewest, progressed = (now.retrying, now.outstanding), time.monotonic()
            quiet_s = time.monotonic() - progressed
            if not (now.is_replaying or now.retrying):
                if not now.outstanding:
                    return True
                if quiet_s > timeout_s and now.checkpoint != before.checkpoint and now.last_known != before.last_known:
                    self.warnings.add(
                        f"{self._name} always had messages in flight. The replayed messages were delivered, but their "
                        "acknowledgements could not be told from those of new events"
                    )
                    return True
            # If the consumer acknowledged a part, wait until the server parks the rest. Parking the whole batch again
            # would make every later run repeat it, and fail at the same message.
            attempts = before.max_retries + 1 if sum(fewest) < len(batch) else 1
            if quiet_s > min(attempts * timeout_s, LONGEST_TIMEOUT_S) + PATIENCE_S:
                raise GossipError(f"the consumer did not acknowledge the batch within {quiet_s:.0f} s")
            return False

        wait_until(is_done, bool, timeout_s=float("inf"))

    def _park_again(self, first: int) -> bool:
        """Make the parked stream begin at ``first`` again, on whichever node leads. Return whether it does."""

        def attempt() -> bool | None:
            try:
                self._leader, self._epoch = self._find_leader()
                if self._sample().is_replaying:  # it is about to truncate the stream
                    return None
                is_parked = bool(self._find_source(first))
                if is_parked or not self._can_park(first):
                    return is_parked
                self._send(first)
                return wait_until(lambda: self._find_source(first), bool, timeout_s=5.0).ok or None
            except EventStoreError:  # the election is not over
                return None

        waited = wait_until(attempt, lambda found: found is not None, timeout_s=ELECTION_S, longest_pause_s=POLL_S)
        return bool(waited.last)
