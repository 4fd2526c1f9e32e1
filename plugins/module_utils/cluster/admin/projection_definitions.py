# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines continuous projections: their query, their settings, and whether they run.

Statuses and requests were measured on 24.10.14 and 26.1.0, and read in the source of the versions from 3.4.0 on. A
node stops a projection with a changed query, and starts it from its last checkpoint. Checkpoints of ``$all`` and of
streams do not fit each other: such a projection would be faulted until it starts again from the first event.
"""

from __future__ import annotations

import re
import typing as t
from urllib.parse import quote, urlencode

from ...common import server_traits
from ...common.errors import Again, GossipError, Remedy
from ...common.wait import wait_until
from . import javascript, outputs, projections
from .client import Change
from .definitions import (
    ABSENT,
    AGREE_S,
    DEPLOY_OPTION,
    DISABLED,
    PRESENT,
    Definition,
    Leader,
    State,
    VersionRefusal,
    to_camel_case,
)
from .names import quote_name
from .projection_faults import OUTPUT_DELETED, find_lasting_fault

SETTINGS: dict[str, dict[str, t.Any]] = {
    "track_emitted_streams": {"type": "bool"},
    "projection_execution_timeout": {"type": "int"},
    "checkpoint_after_ms": {"type": "int"},
    "checkpoint_handled_threshold": {"type": "int"},
    "checkpoint_unhandled_bytes_threshold": {"type": "int"},
    "pending_events_threshold": {"type": "int"},
    "max_write_batch_length": {"type": "int"},
    "max_allowed_writes_in_flight": {"type": "int"},
}
SPEC: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "query": {"type": "str"},
    "file": {"type": "str"},
    "emit": {"type": "bool"},
    "engine_version": {"type": "int", "choices": [1, 2]},
    **SETTINGS,
    "state": {"type": "str", "choices": [PRESENT, DISABLED, ABSENT], "default": PRESENT},
}
RUN_ALL = "Set RunProjections to All in eventstore_database_options"
# Otherwise a projection is on its way. It stays stopped and enabled where nodes run only those of the system.
LASTING = re.compile(r"Running|Faulted|(Stopped|Aborted)(?!.*\(Enabled\))")
SYSTEM = ("$by_category", "$by_correlation_id", "$by_event_type", "$stream_by_category", "$streams")
OF_THE_SYSTEM = "/projection/$streams"
HANDLED, UNHANDLED = "checkpoint_handled_threshold", "checkpoint_unhandled_bytes_threshold"
THRESHOLDS = {HANDLED: 4000, UNHANDLED: 10_000_000}  # of a new projection
# Nodes store smaller values, and then cannot start the projection (ProjectionConfig.cs), or with batches of 0 events
# never emit (measured on 24.10.14). The others may be 0.
LEAST = {HANDLED: 1, "projection_execution_timeout": 1, "max_write_batch_length": 1}
LEAST_PENDING = 2  # reading resumes below half of pending_events_threshold, rounded down (CoreProjectionQueue.cs)
IDLE_QUERY = "fromAll().when({})"
OTHER_WRITER = "Multiple projections emitting to the same stream"
NO_WAY_ON = "position tag is not supported"
ALL_EVENTS = re.compile(r"\b(?:fromAll|fromStreamsMatching)\s*\(")


class Query(Definition):
    """One projection. ``may_reset``: it may start again from the first event, if there is no other way."""

    kind = "projection"
    needs = ("projections", "this node runs no projections", RUN_ALL)

    def __init__(self, entry: t.Mapping[str, t.Any], *, may_reset: bool = False) -> None:
        super().__init__(entry["name"], entry)
        self.name = self.given.pop("name")
        file = self.given.pop("file", "")
        self._wanted_engine: int | None = self.given.pop("engine_version", None)
        self._engine: int | None = None  # of the existing projection, if its statistics show it
        self._path = f"/projection/{quote_name(self.name, self.label)}"
        self._may_reset = may_reset
        self._resets_for_fault = False  # true from the check until the reset is planned
        self._saved: dict[str, outputs.Metadata] = {}  # of its output streams, before a reset
        if self.state == ABSENT:
            self.given = {"state": ABSENT}
            if self.name in SYSTEM:
                raise self.refusal("a system projection cannot be removed", "To stop it, write state: disabled")
        if "query" in self.given:
            self.given["query"] = _normalise(self.given["query"])
            if not javascript.extract_code(self.given["query"]).strip():
                problem = f"{f'the file {file}' if file else 'the query'} has no JavaScript"
                raise self.refusal(problem, "Write the query, or leave it out to keep the current one")
        for name in filter(self.given.__contains__, SETTINGS):
            least = LEAST.get(name, 0)
            if self.given[name] < least:
                raise self.refusal(f"{name} is {self.given[name]}", f"Set it to {least} or more")

    def look(self, leader: Leader) -> State | None:
        """Read the projection; None if it is gone, which can happen between any two requests during a removal."""
        query = leader.ask(f"{self._path}/query?config=yes")
        settings = self._read_settings(leader) if self.given.keys() & SETTINGS.keys() else {}
        state = None if query is None else self._read_status(leader)
        if state is None or settings is None:
            return None
        found = {"state": state, "emit": query.get("emitEnabled", False), "query": _normalise(query.get("query") or "")}
        return {**found, **settings}

    def _read_settings(self, leader: Leader) -> State | None:
        config = leader.ask(f"{self._path}/config")
        if config is None and leader.ask(f"{OF_THE_SYSTEM}/config") is None:
            raise self.refusal("3.x nodes have no per-projection settings", "Leave only name, query, emit and state")
        return None if config is None else {name: config.get(to_camel_case(name)) for name in SETTINGS}

    def _read_status(self, leader: Leader) -> str | None:
        """Return ``present`` if the projection runs, ``disabled``, None if it is gone, or else its status."""
        found = wait_until(
            lambda: projections.read(leader.ask(f"{self._path}/statistics")),
            lambda found: not found or LASTING.match(found[0].status) is not None,
            timeout_s=AGREE_S,
        ).last
        if not found:
            return None
        self._engine = found[0].engine
        if found[0].status.startswith("Running") or found[0].is_misreported:
            return PRESENT
        if found[0].status == projections.LOADED:
            return projections.LOADED
        return DISABLED if found[0].is_disabled else f"{found[0].status}: {found[0].reason}".rstrip(": ")

    def check(self, leader: Leader, found: State | None) -> None:
        if found and found["state"] == projections.LOADED:
            self._check_loaded(leader, found)
        self._check_engine(leader, found)
        if self.state == ABSENT:
            return
        if self.given.get("pending_events_threshold", LEAST_PENDING) < LEAST_PENDING:
            self.warnings.append(
                f"after a pause, reading never resumes. Set pending_events_threshold to {LEAST_PENDING} or more"
            )
        if self.state == PRESENT and self.name not in SYSTEM and leader.projections_mode == "system":
            raise self.refusal("nodes run only system projections", RUN_ALL, DEPLOY_OPTION)
        if self.given.keys() & SETTINGS.keys():
            wanted = {**(found or THRESHOLDS), **self.given}
            handled, unhandled = wanted[HANDLED] or 0, wanted[UNHANDLED] or 0
            if not 0 < handled <= unhandled:
                raise self.refusal(
                    f"{HANDLED} would be {handled} and {UNHANDLED} {unhandled}, with which nodes cannot start it",
                    f"Set {HANDLED} to 1 or more, and {UNHANDLED} to at least as much",
                    DEPLOY_OPTION,
                )
        if found:
            self._check_reset(leader, found)

    def _check_reset(self, leader: Leader, found: State) -> None:
        """Prepare a reset that is due. A lasting fault has other cures too, so it allows a reset but demands none."""
        fault = find_lasting_fault(found["state"])
        is_futile = fault is OUTPUT_DELETED and not self.differs(found, "query")
        self._resets_for_fault = self._may_reset and fault is not None and fault.allows_reset and not is_futile
        if self._resets_for_fault or self._needs_reset(found):
            self._prepare_reset(leader, found)

    def _check_engine(self, leader: Leader, found: State | None) -> None:
        """Keep a projection from getting another engine unnoticed. The engine is chosen at its creation, for good."""
        wanted, actual = self._wanted_engine, self._engine if found else None
        if actual == 2 and wanted is None:
            self.warnings.append(
                "it runs on the second engine, but would be created again on the first, after a removal or on another "
                "cluster. Set engine_version: 2 in its entry"
            )
        if self.state == ABSENT:
            return
        if wanted == 2 and not server_traits.traits(leader.version).second_projection_engine:
            raise self.refusal(
                f"version {leader.version} has no second engine", "Leave out engine_version", kind=VersionRefusal
            )
        if wanted and actual and wanted != actual:
            raise self.refusal(
                f"engine_version is {wanted}, but it runs on engine {actual}, and nodes cannot change that",
                f"Set engine_version to {actual}, or define the projection under another name",
            )

    def _check_loaded(self, leader: Leader, found: State) -> None:
        """Refuse a ``Loaded`` projection, unless a new query ends that status.

        It is left by thresholds that contradict each other, and then takes no request; or by a disabled query that
        does not compile, and then takes another query (measured on 24.10.14 and 26.1.0).
        """
        config = leader.ask(f"{self._path}/config") or {}
        handled, unhandled = (config.get(to_camel_case(name)) or 0 for name in (HANDLED, UNHANDLED))
        if handled > unhandled:
            raise self.refusal(
                f"it is Loaded, because its stored {HANDLED} is {handled} and its {UNHANDLED} {unhandled}; nodes do "
                "not start, change or remove it",
                projections.advise_on_thresholds(self.name),
                projections.ELECT,
            )
        if self.state != ABSENT and not self.differs(found, "query"):
            raise self.refusal(
                "it is Loaded, as after it was disabled with an error in its JavaScript", projections.CORRECT_QUERY
            )

    def _prepare_reset(self, leader: Leader, found: State) -> None:
        """Save the metadata that the reset would remove; ConfigError unless the operator has allowed it."""
        query = f"{found['query']}\n{self.given.get('query', '')}"
        writes = found["emit"] or self.given.get("emit") or "output" in query
        self._saved = (
            outputs.read(outputs.find_output_streams(query), leader.ask) if writes and leader.has("atomPub") else {}
        )
        loss = f"a reset {outputs.LOSS}" + (f" ({outputs.format_metadata(self._saved)})" if self._saved else "")
        if not self._may_reset:
            other = "another name and with other output streams" if writes else "another name"
            raise self.refusal(
                "the query changes from streams to fromAll, or from fromAll to streams. The projection cannot continue "
                "from its last checkpoint: it would start again from the first event"
                + (f" and emit its events again, and {loss}" if writes else ""),
                f"Define it under {other}",
                Remedy("Or to allow the reset", Again({"reset_projections": self.name}), discards="its checkpoint"),
            )
        if writes:
            again = (
                "A successful run restores the metadata shown. Restore the metadata of other streams yourself"
                if self._saved
                else "Set them"
            )
            self.warnings.append(f"{loss}. {again} again yourself")

    def finish(self, leader: Leader) -> None:
        listed = projections.read(leader.ask(f"{self._path}/statistics")) if self.state == DISABLED else None
        if listed and listed[0].status.startswith("Faulted"):
            self.warnings.append(
                f"it is disabled and faulted: {listed[0].reason or 'no reason given'}. If its JavaScript does not "
                f"compile, it is Loaded after the next election, and the cluster is not healthy. "
                f"{projections.CORRECT_QUERY}"
            )
        waiting = outputs.restore(self._saved, leader.ask, leader.send)
        if waiting:
            self.warnings.append(
                "it has not written to these streams yet, and will remove their metadata when it does. Set them again "
                f"then: {outputs.format_metadata(waiting)}"
            )

    def failure(self, found: State | None) -> GossipError:
        status, _colon, reason = (found["state"] if found else "").partition(": ")
        if self.state == ABSENT or not status.startswith("Faulted"):
            return super().failure(found)
        hint = "Correct the query, or the events that it fails at, and run it again"
        if fault := find_lasting_fault(reason):
            hint = fault.advice
        elif OTHER_WRITER in reason:
            hint = (
                "A projection with a new name, or one that was removed and created again, cannot write to the streams "
                "of the former one. Let it write to other streams, or soft-delete that stream, and run it again"
            )
        return GossipError(f"it was written, and is faulted: {reason}", where=self.label, hint=hint)

    def changes(self, found: State | None) -> list[Change]:
        if self.state == ABSENT:
            return [] if found is None else self._plan_removal(found)
        if found is None:
            return [self._plan_creation()]
        if found["state"] == projections.LOADED:  # all else follows when the new query has made it Stopped
            wanted = {**found, **self.given}
            return [self._plan_query(wanted["query"], wanted["emit"])]
        return self._plan_update(found)

    def _plan_removal(self, found: State) -> list[Change]:
        # Another projection of this name passes over old checkpoints. If nodes from 4.0 on had to delete those of a
        # projection that emits and reads several streams, its removal would never end. What it has emitted stays.
        path = f"{self._path}?deleteCheckpointStream={_format_flag(not found['emit'])}"
        removal = Change("DELETE", path, None, "removed")
        if found["state"] == projections.LOADED:  # nodes remove only one that is stopped, which a valid query makes it
            return [self._plan_query(IDLE_QUERY, found["emit"]), removal]
        return [*self._build_command("disable", found["state"] != DISABLED), removal]

    def _plan_query(self, query: str, emit: bool, text: str = "query") -> Change:
        return Change("PUT", f"{self._path}/query?emit={_format_flag(emit)}", query, text)

    def _plan_update(self, found: State) -> list[Change]:
        """Return the requests for an existing projection: stop, reset, edit and start it, each only if needed."""
        has_new_settings = self.differs(found, *SETTINGS)
        resets = self._resets_for_fault or (self._may_reset and self._needs_reset(found))
        self._resets_for_fault = False  # if the fault returns, another reset would only emit every event once more
        pauses = has_new_settings or resets
        is_on = found["state"] != DISABLED
        shall_be_on = self.state == PRESENT
        if shall_be_on and found["state"].startswith("Stopped") and not has_new_settings:
            raise self.refusal(
                "it is enabled, and nodes do not start it",
                f"{RUN_ALL}. If it is All already, set {HANDLED}, and set {UNHANDLED} at least as high",
                DEPLOY_OPTION,
            )
        changes = self._build_command("disable", is_on and (pauses or not shall_be_on))
        changes += self._build_command("reset", resets)
        changes += self._plan_edits(found)
        needs_restart = found["state"] != PRESENT and not changes
        return changes + self._build_command("enable", shall_be_on and (pauses or not is_on or needs_restart))

    def _plan_edits(self, found: State) -> list[Change]:
        """Return the requests that write the query and the settings, if they differ."""
        wanted = {**found, **self.given}
        edits = []
        changed = [name for name in ("query", "emit") if self.differs(found, name)]
        if changed:
            edits.append(self._plan_query(wanted["query"], wanted["emit"], ", ".join(changed)))
        if self.differs(found, *SETTINGS):
            body = {to_camel_case(name): wanted[name] for name in SETTINGS if wanted.get(name) is not None}
            edits.append(Change("PUT", f"{self._path}/config", {**body, "emitEnabled": wanted["emit"]}, "settings"))
        return edits

    def _build_command(self, command: str, is_needed: bool) -> list[Change]:
        words = {"disable": "stopped", "enable": "started", "reset": "starts again from the first event"}
        path = f"{self._path}/command/{command}"
        return [Change("POST", path, {}, words[command])] if is_needed else []

    def _plan_creation(self) -> Change:
        if not self.given.get("query"):
            raise self.refusal("there is no such projection yet, and a new one needs a query", "Set file or query")
        # One with settings gets them before it starts.
        is_on = self.state == PRESENT and not self.given.keys() & SETTINGS.keys()
        options = {
            "name": self.name,
            "type": "JS",
            "enabled": _format_flag(is_on),
            "emit": _format_flag(self.given.get("emit")),
        }
        if self._wanted_engine:
            options["engineversion"] = str(self._wanted_engine)
        path = f"/projections/continuous?{urlencode(options, quote_via=quote)}"
        return Change("POST", path, self.given["query"], "created")

    def _needs_reset(self, found: State) -> bool:
        """Tell whether the new query does not fit the checkpoints. An empty stored query says nothing about them."""
        query = str(self.given.get("query", found["query"]))
        return NO_WAY_ON in found["state"] or bool(found["query"] and _reads_all(query) != _reads_all(found["query"]))


def _normalise(text: str) -> str:
    """The text without what editors and YAML change. Nodes drop a byte order mark, and keep all other characters."""
    return re.sub(r"\r\n?", "\n", text.lstrip("\ufeff")).strip()


def _reads_all(query: str) -> bool:
    return ALL_EVENTS.search(javascript.extract_code(query)) is not None


def _format_flag(value: object) -> str:
    return "yes" if value else "no"
