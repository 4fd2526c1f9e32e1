# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds projections that are stalled although all nodes are in sync, and enables them again.

Measured on 24.10.14 and 26.1.0: after an election one can be faulted, because its script took too long once, or all
are, after a leadership of some milliseconds. Both last until someone enables them or another node leads. Every node
asks the leader, any user may ask, and there is no answer at all in the first seconds of a leadership.
"""

from __future__ import annotations

import re
import typing as t
from urllib.parse import quote

from ...common import server_traits
from ...common.errors import SEE_STATUS, FormatError, GossipError, Playbook, Problem, Remedy
from ...common.sentences import join_names
from ...common.untrusted_input import make_printable, parse_json
from ...common.versions import parse_release
from ...common.wait import wait_until
from ..gossip.members import MASTERS
from .client import Admin, Change
from .projection_faults import SEE_MANUAL, find_lasting_fault

if t.TYPE_CHECKING:
    from ..gossip.view import Target

PATH = "/projections/any"
ANSWER_S = 3.0
# Faulted for so long under one leader is no state of its first seconds; after a command they run within 5 s.
CONFIRM_S = 10.0
LONGEST_PAUSE_S = 1.0
# An overloaded 26.1.0 took up to 10 s for one message of a projection, and carried out commands after answering 408.
BUSY_S = 60.0
# A healthy projection that retried a checkpoint looked stalled for up to 2.6 s.
WATCH_S, SHORTEST_WATCH_S = 10.0, 5.0
# On 26.0.3, a broken projection was Running for up to 13 s of a leadership, and faulted within 24 s.
START_S = 30.0
CAUGHT_UP_PERCENT = 99.0  # 16 % of the samples of healthy projections were below 100
ALL_STOPPED = "EventReaderCoreService is stopped"
LOADED, ENABLED = "Loaded", "(Enabled)"
CORRECT_QUERY = "Correct its query, or set state: absent"
DEFINE = Remedy("To apply the corrected entry", Playbook("definitions"))
ELECT = Remedy("To let a new leader load the projections", Playbook("move_leader"))
_AFTER_ELECTION = "That is normal for a minute after an election: check again"
_IF_IT_PERSISTS = Remedy("If it persists", Playbook("move_leader"))
ENABLE = Remedy("To enable the projections again", Playbook("status", {"enable_projections": "true"}))


class Progress(t.NamedTuple):
    """The fields of a projection that show whether it has work and advances. Zero and null are empty strings."""

    checkpoint_status: str = ""
    checkpoint: str = ""
    position: str = ""
    processed: str = ""
    buffered: str = ""
    writing: str = ""
    pending_before: str = ""
    pending_after: str = ""
    reading: str = ""


_PROGRESS_KEYS = Progress(
    "checkpointStatus",
    "lastCheckpoint",
    "position",
    "eventsProcessedAfterRestart",
    "bufferedEvents",
    "writesInProgress",
    "writePendingEventsBeforeCheckpoint",
    "writePendingEventsAfterCheckpoint",
    "readsInProgress",
)


class Projection(t.NamedTuple):
    """A projection as the leader lists it. ``reason``: why it is faulted. ``engine``: 1 or 2, if that shows.

    ``percent``: how much of its input it has read; -1 before it has begun.
    """

    name: str
    status: str
    reason: str = ""
    progress: Progress = Progress()
    engine: int | None = None
    percent: float = 0.0

    @property
    def is_running(self) -> bool:
        return self.status.startswith("Running") and "Faulted" not in self.status  # as in Running/FaultedStopping

    @property
    def is_caught_up(self) -> bool:
        """Tell whether the projection has processed its input. Until then, a broken one is ``Running`` too."""
        return self.is_running and self.percent >= CAUGHT_UP_PERCENT and not self.progress.buffered

    @property
    def has_ended(self) -> bool:
        """Tell whether the projection is not meant to run."""
        return self.is_disabled or self.status.startswith(("Completed", "Aborted"))

    @property
    def has_work(self) -> bool:
        now = self.progress
        # After a start it reads back what it has emitted, and shows that as pending until its next event (21.10.11).
        pending = () if now.reading else (now.pending_before, now.pending_after)
        work = (now.checkpoint_status, now.buffered, now.writing, *pending)
        # With empty buffers, a healthy projection leaves these states at once.
        return self.is_running and (any(work) or self.status.endswith(("/Paused", "/StateLoaded")))

    @property
    def is_retrying(self) -> bool:
        """Tell whether a checkpoint write has failed, and the server is repeating it."""
        return bool(re.match(r"Writing \((?![01]\))", self.progress.checkpoint_status))

    def is_stalled_since(self, earlier: Projection) -> bool:
        """Tell whether the projection had work in both samples and did none. An idle one also keeps its position."""
        then, now = earlier.progress, self.progress
        if not (earlier.has_work and self.has_work):
            return False
        if (then.checkpoint, then.pending_before) != (now.checkpoint, now.pending_before):
            return False
        if then.checkpoint_status and now.checkpoint_status:
            return True
        return (then.position, then.processed, then.pending_after) == (now.position, now.processed, now.pending_after)

    @property
    def is_faulted(self) -> bool:
        """Tell whether the projection should run, but has stopped at an error."""
        return self.status.startswith("Faulted") and not self.is_disabled and not self.is_misreported

    @property
    def is_misreported(self) -> bool:
        """Tell whether the leader calls a projection faulted that works, as 3.4.0 does after quick elections.

        Enabling it stops it. The next leader loads it anew.
        """
        return self.status.startswith("Faulted/Running")

    @property
    def is_disabled(self) -> bool:
        """Tell whether an operator has stopped the projection. With a syntax error it stays ``Faulted/Stopped``."""
        return self.status.startswith(("Stopped", "Faulted/Stopped")) and ENABLED not in self.status

    @property
    def is_stuck(self) -> bool:
        """Tell whether the projection is enabled, but not started. A normal start passes these states briefly."""
        return self.status == LOADED or (self.status.startswith("Stopped") and ENABLED in self.status)

    @property
    def is_settled(self) -> bool:
        """Tell whether the projection runs, or is not meant to."""
        return self.is_running or self.has_ended


Found = t.Optional[list[Projection]]


class Projections:
    """The projections of one cluster, queried at its leader. ``read`` returns None if the leader does not answer.

    ``only_system``: the nodes are planned to run system projections only, so the others are left out.
    """

    def __init__(self, leader: Target, admin: Admin, *, only_system: bool = False) -> None:
        self._leader, self._admin, self._only_system = leader, admin, only_system
        self.needs_user = False

    def are_off(self) -> bool:
        return are_off(self._get("/info").body)

    def shows_idle_progress(self) -> bool:
        """Tell whether an idle projection leaves -1 percent. By the source code, it need not up to 22.10."""
        try:
            version = parse_release(str(_get_field(parse_json(self._get("/info").body), "esVersion")))
        except FormatError:
            return True
        if version is None or not server_traits.is_supported(str(version)):
            return True
        return server_traits.traits(str(version)).shows_idle_progress

    def read(self) -> Found:
        result = self._get(PATH)
        self.needs_user = result.status == 401
        if result.status in (401, 404):  # 404: the nodes run none
            return []
        if result.error:
            return None
        found = parse(result.body)
        if found and self._only_system:
            return [projection for projection in found if projection.name.startswith("$") or not projection.is_stuck]
        return found

    def settled(self, restarted: t.Container[str] = ()) -> Found:
        """Return the projections once all run or are disabled, or after ``CONFIRM_S``; None if the leader changed.

        Those that are just starting, or may have been ``restarted``, get ``START_S`` more to catch up or to fault.
        """
        found = wait_until(self.read, _are_all_settled, timeout_s=CONFIRM_S, longest_pause_s=LONGEST_PAUSE_S).last
        starting = {each.name for each in found or () if each.percent < 0 or each.name in restarted}

        def have_started(sample: Found) -> bool:
            if sample is not None:
                starting.intersection_update(each.name for each in sample if _may_fault_soon(each))
            return not starting

        if not have_started(found):
            found = wait_until(self.read, have_started, timeout_s=START_S, longest_pause_s=LONGEST_PAUSE_S).last
        return found if _are_all_settled(found) or self._is_still_leader() else None

    def find_stalled(self, found: Found, watch_s: float) -> Found:
        """Return the stalled projections; None if the leader stopped answering or changed."""
        stalled = watch_for_stalls(found or [], self.read, watch_s)
        return stalled if not stalled or self._is_still_leader() else None

    def enable(self, names: t.Sequence[str], stalled: t.Container[str] = ()) -> Found:
        """Enable these projections again, and return the state of all afterwards."""
        failures = {}
        for name in names:
            if name in stalled:
                self._restart(name)
                continue
            try:
                self.send_command(name, "enable")
            except GossipError as error:
                failures[name] = error
        found = self.settled()
        for name, failure in failures.items():  # a busy server carries out a command after its timeout
            if not any(each.name == name and each.is_running for each in found or ()):
                raise failure
        return found

    def _restart(self, name: str) -> None:
        """Restart a projection from its last checkpoint. ``disable`` would wait for the stalled write forever."""

        def reaches(timeout_s: float, *states: str) -> bool:
            def has_state(found: Found) -> bool:
                return any(each.name == name and each.status.startswith(states) for each in found or ())

            return wait_until(self.read, has_state, timeout_s=timeout_s, longest_pause_s=LONGEST_PAUSE_S).ok

        failures = {}

        def send(command: str) -> None:
            try:
                self.send_command(name, command)
            except GossipError as error:  # it may take effect nevertheless, so only the state counts
                failures[command] = f" ({error.problem})"

        def enable() -> bool:
            send("enable")
            return reaches(CONFIRM_S, "Running", "Faulted")

        # An abort also disables the projection for later leaders.
        try:
            send("abort")
            was_aborted = reaches(BUSY_S, "Aborted", "Stopped", "Faulted")
        finally:  # also on Ctrl-C
            is_enabled = wait_until(enable, bool, timeout_s=2 * BUSY_S, longest_pause_s=LONGEST_PAUSE_S).ok
        if not is_enabled:
            text = f"{name} is not running {2 * BUSY_S:g} s after its restart{failures.get('enable', '')}"
            raise GossipError(text, hint="If it is left aborted or stopped, enable it in the web UI")
        if not was_aborted:
            text = f"{name} was not restarted: its abort had no effect in {BUSY_S:g} s{failures.get('abort', '')}"
            raise GossipError(text, hint="A busy server may still abort it. If so, enable it in the web UI")

    def send_command(self, name: str, command: str) -> None:
        self._admin.change(self._leader, Change("POST", f"/projection/{quote(name)}/command/{command}", {}, command))

    def _get(self, path: str) -> t.Any:
        return self._admin.get([self._leader], path, as_user=False, timeout_s=ANSWER_S)[0]

    def _is_still_leader(self) -> bool:
        result = self._get("/info")
        state = "" if result.error else str(_get_field(parse_json(result.body), "state"))
        return state.lower() in {name.lower() for name in MASTERS}


def are_off(info: bytes) -> bool:
    """Tell from ``GET /info`` that a node runs no projections. 3.4.0 then never answers requests about them."""
    try:
        return _get_field(parse_json(info), "projectionsMode") == "None"
    except FormatError:
        return False


def watch_for_stalls(first: t.Sequence[Projection], sample: t.Callable[[], Found], watch_s: float) -> Found:
    """Return the projections that have work and do none for ``watch_s``; None if the last sample failed."""
    suspects = {each.name: each for each in first if each.has_work}

    def observe() -> Found:
        nonlocal suspects
        found = sample() if suspects else []
        if found is None:
            return None
        stalled = [each for each in found if each.name in suspects and each.is_stalled_since(suspects[each.name])]
        suspects = {each.name: suspects[each.name] for each in stalled}
        return stalled

    return wait_until(observe, lambda stalled: stalled == [], timeout_s=watch_s, longest_pause_s=0.5).last


def report_stall(projection: Projection, watch_s: float) -> Problem:
    """Describe a projection that ``watch_for_stalls`` has returned."""
    now = projection.progress
    text = f"{projection.name} is {projection.status}, but made no progress in {watch_s:.0f} s"
    text += f" (buffered events {now.buffered or 0}, checkpoint {now.checkpoint_status or 'idle'})"
    hint = "On an overloaded server it may only be slow, which a longer status_watch shows"
    if projection.is_retrying:
        hint = "It is retrying a checkpoint write, with pauses of up to 256 s. Check whether the cluster accepts writes"
    elif now.pending_before or now.pending_after:
        hint = "Its writes are pending. If its max_write_batch_length is 0, raise that, as a restart does not help"
    remedy = Remedy("To restart it from its last checkpoint", *ENABLE.commands)
    return Problem("projections-stalled", make_printable(text, 600), hint, remedies=[remedy])


def report_slow_start(projection: Projection, watch_s: float) -> Problem:
    """Describe a stall on nodes that have just started. Two such projections of a clone recovered unaided."""
    text = f"{projection.name} is {projection.status}, but made no progress in {watch_s:.0f} s"
    return Problem("projections-unknown", text, "That can be normal after a start", remedies=[SEE_STATUS])


def parse(body: bytes) -> Found:
    """Return the projections in the body of an answer; None if it is no list of projections."""
    try:
        return read(parse_json(body))
    except FormatError:
        return None


def read(answer: object) -> Found:
    """Return the projections in a parsed answer. At first some fields can be missing, but never name and status."""
    listed = _get_field(answer, "projections")
    if not isinstance(listed, list):
        return None
    return [_read_projection(entry) for entry in listed]


def _read_projection(entry: object) -> Projection:
    name, status, reason = (_read_text(entry, key) for key in ("name", "status", "stateReason"))
    # Positions are compared whole: that of a projection over many streams is long.
    progress = Progress(*(str(_get_field(entry, key) or "") for key in _PROGRESS_KEYS))
    shown = _get_field(entry, "progress")
    percent = shown if isinstance(shown, (int, float)) else 0.0
    return Projection(name, status, reason, progress, _read_engine(entry, status, progress), percent)


def _read_engine(entry: object, status: str, progress: Progress) -> int | None:
    """The statistics do not name the engine. The second one leaves most of them empty (measured on 26.1.0)."""
    if progress.position:
        return 1
    has_engines = _get_field(entry, "partitionStateCacheSize") is not None
    is_blank = _get_field(entry, "checkpointStatus") is None and _get_field(entry, "epoch") == 0
    return 2 if has_engines and is_blank and status == "Running" else None


def _read_text(entry: object, key: str) -> str:
    """Return a field on one line: the reason of a fault has several, and the last of them has the error."""
    text = re.sub(r"[\r\n\t]+", " ", str(_get_field(entry, key) or ""))
    return make_printable(text if len(text) <= 300 else f"{text[:97]}...{text[-200:]}", 300)


def _get_field(value: object, key: str) -> object:
    return value.get(key) if isinstance(value, dict) else None


def _may_fault_soon(projection: Projection) -> bool:
    """Tell whether a projection has yet to show that it can process its input. The second engine never shows it."""
    return projection.status.startswith("Running") and not projection.is_caught_up and projection.engine != 2


def _are_all_settled(found: Found) -> bool:
    return found is not None and all(projection.is_settled for projection in found)


def find_projection_problems(found: Found, enabled: t.Collection[str] = ()) -> t.Iterator[Problem]:
    """Yield a problem for each stalled projection. ``enabled``: those that were stalled and were enabled again."""
    if found is None:
        yield Problem(
            "projections-unknown",
            f"the leader gave no stable answer about projections within {CONFIRM_S:g} s",
            _AFTER_ELECTION,
            remedies=[_IF_IT_PERSISTS],
        )
        return
    faulted = [projection for projection in found if projection.is_faulted]
    stopped = [projection.name for projection in faulted if ALL_STOPPED in projection.reason]
    if stopped:
        yield Problem(
            "projections-faulted",
            f"{', '.join(stopped)} are stalled since an election: {ALL_STOPPED}",
            "",
            remedies=[ENABLE],
        )
    for projection in faulted:
        if projection.name not in stopped:
            yield _report_fault(projection)
    yield from _report_misreported(found)
    for projection in found:
        if not (projection.is_settled or projection.is_faulted or projection.is_misreported):
            yield _report_not_started(projection)
    again = [projection.name for projection in found if projection.name in enabled and not projection.is_faulted]
    if again:
        yield Problem(
            "projections-enabled",
            f"enabled again: {', '.join(again)}, which had stalled after an election or an error",
            "If it happens again, look for the cause in the leader's log",
        )


def report_stopped(found: Found, ran_before: t.Container[str]) -> t.Iterator[Problem]:
    """Warn about projections that an interrupted restart may have left aborted, or that stopped during this run."""
    hint = "Unless that is intended, enable it in the web UI"
    for each in found or ():
        if each.status.startswith("Aborted") or (each.is_disabled and each.name in ran_before):
            earlier = ", but was running earlier in this run" if each.name in ran_before else ""
            yield Problem("projections-stopped", f"{each.name} is {each.status}{earlier}", hint)


def _report_misreported(found: t.Sequence[Projection]) -> t.Iterator[Problem]:
    names = [projection.name for projection in found if projection.is_misreported]
    if names:
        yield Problem(
            "projections-misreported",
            f"the leader lists {join_names(names)} as Faulted/Running, but such a projection still processes events",
            "Do not enable it, because that would stop it",
            remedies=[ELECT],
        )


def _report_not_started(projection: Projection) -> Problem:
    text = f"{projection.name} is {projection.status} after {CONFIRM_S:g} s, neither running nor stopped"
    if not projection.is_stuck:
        return Problem("projections-unknown", text, _AFTER_ELECTION, remedies=[_IF_IT_PERSISTS])
    hint = (
        "Check that RunProjections is All. Then set its checkpoint_unhandled_bytes_threshold to at least its "
        "checkpoint_handled_threshold, before the next election"
    )
    if projection.status == LOADED:
        return Problem("projections-stuck", text, advise_on_loaded(projection.name), remedies=[DEFINE, ELECT])
    return Problem("projections-stuck", text, hint, remedies=[DEFINE])


def advise_on_loaded(name: str) -> str:
    """Return the hint for a projection that stays ``Loaded``, for either reason (seen to work on 26.1.0)."""
    return (
        f"If it was disabled with an error in its JavaScript: {CORRECT_QUERY}. If its "
        f"checkpointUnhandledBytesThreshold is below its checkpointHandledThreshold: {advise_on_thresholds(name)}"
    )


def advise_on_thresholds(name: str) -> str:
    """Return the hint for a projection that stays ``Loaded`` because its stored thresholds are wrong."""
    return (
        f"Append the last event of the stream $projections-{name} again, with the same type and a "
        "checkpointUnhandledBytesThreshold of at least checkpointHandledThreshold"
    )


def _report_fault(projection: Projection) -> Problem:
    text = f"{projection.name} is {projection.status}: {projection.reason or 'no reason given'}"
    fault = find_lasting_fault(projection.reason)
    if not fault:
        return Problem("projections-faulted", text, _advise_on_fault(projection), remedies=[ENABLE])
    reset = Remedy(
        "To reset it, once it is listed in eventstore_projections",
        Playbook("definitions", {"reset_projections": projection.name}),
        discards="its state and its output, which it emits again",
    )
    return Problem("projections-faulted", text, fault.advice, remedies=[reset] if fault.allows_reset else [])


def _advise_on_fault(projection: Projection) -> str:
    if "took too long to compile" in projection.reason:
        return "If it happens again, increase ProjectionCompilationTimeout"
    if "took too long" in projection.reason:
        return "If it happens again, increase ProjectionExecutionTimeout"
    return f"Correct its script or the events that it fails at. {SEE_MANUAL}"
