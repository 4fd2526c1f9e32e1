# SPDX-License-Identifier: GPL-3.0-or-later
"""Projections as 24.10.14 and 26.1.0 show them over HTTP: only the leader runs them, and every node asks it.

They process nothing. A file ``lab-projections`` in Db tells what breaks when this node begins to lead: the name of a
projection is one that was too slow, ``*`` is the fault in which all stand still. Both last until someone acts.
``stall:NAME`` is one that stays Running and never finishes its checkpoint, until it is aborted. ``lag:NAME=SECONDS``
catches up for so long after each start, and ``idle:NAME`` gets no event. ``break:NAME=SECONDS`` faults at its first
event, and is Running for so long before that. From 26.0 on, so does a query that parses a state without a handler.

Also as measured: faults by a query or a threshold, the late end of a removal, and what a reset does to the metadata of
the streams that a query names in ``emit`` or ``linkTo``.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
import typing as t
from pathlib import Path
from urllib.parse import unquote

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.modern.leader import SILENCE_S, ask_leader, keep
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from lab.node.modern.node import ModernNode

NAMES = ("$by_category", "$by_correlation_id", "$by_event_type", "$stream_by_category", "$streams")
PREFIX = "$projections-"
FAULTS = "lab-projections"
ALL_STOPPED = "EventReaderCoreService is stopped"
TOO_SLOW = (
    "An error occurred while handling an event. Projection script took too long to execute (took: 00:00:00.2870099, "
    "allowed: 00:00:00.2500000)"
)
OTHER_CHECKPOINT = "Conversion from {} to {} position tag is not supported"
NO_SOURCE = "None of streams and categories are included"
OTHER_WRITER = "Multiple projections emitting to the same stream detected.  Stream: '{}'."
OTHER_EVENT = "An event emitted in recovery for stream {} differs from the originally emitted event."
WRITERS = "$lab-writers"  # output stream -> name of the projection that has written it; "" once that is removed
# After DELETE, so many requests still find the projection.
LINGERS = 1
# For so long after an election real nodes do not answer requests about projections at all.
STARTING_S = 1.0
# A projection that faults at its first event is Running for up to so long, and then stops for so long (26.0.3).
LOOKS_WELL_S, STOPPING_S = 13.0, 1.0
NOT_JSON = "The {} projection failed to process an event. Unexpected token 'o' in JSON at position 1"
RUNNING, FAULTED, STOPPED = "Running", "Faulted (Enabled)", "Stopped"
MISREPORTED = ("Faulted/Running (Enabled)", "Unexpected 'STARTED' message in FaultedState")
NOT_STARTED, LOADED = "Stopped (Enabled)", "Loaded"
SETTINGS = {
    "checkpointAfterMs": 0,
    "checkpointHandledThreshold": 4000,
    "checkpointUnhandledBytesThreshold": 10_000_000,
    "pendingEventsThreshold": 5000,
    "maxWriteBatchLength": 500,
}


class Projections:
    """Those of the cluster, as this node runs them while it leads."""

    def __init__(self, node: ModernNode) -> None:
        self._node = node
        self._term = -1
        self._stalled: set[str] = set()
        self._asked_first = 0.0
        self._scripted: dict[str, str] = {}  # the words of the file FAULTS, each with what follows its "="
        self._enabled_at: dict[str, float] = {}
        self._found: dict[str, tuple[str, str]] = {}  # name -> status and reason
        self._going: dict[str, int] = {}  # name -> how many requests still find it

    async def answer(self, request: Request) -> Response:
        """Every request about projections; a follower sends it on."""
        if not self._node.leads:
            return await ask_leader(self._node, request)
        if self._is_starting():
            await asyncio.sleep(SILENCE_S)
        if request.path == "/projections/restart":
            return self._restart(request)
        if request.path.startswith("/projections/"):
            if request.method == "POST":
                return await self._create(request)
            return Response.of_json(
                {"projections": [self._shown(name) for name in self._found if name not in self._going]}
            )
        name, _slash, part = request.path[len("/projection/") :].partition("/")
        name = unquote(name)  # for the second time
        if name in self._going:
            self._going[name] -= 1
            if self._going[name] < 0:
                del self._going[name], self._found[name]
        if name not in self._found:
            return Response.of_text("Not Found", 404)
        if self._found[name][0] == LOADED and request.method != "GET":
            return Response(500 if part in ("", "config") else 408)
        return await self._about(name, part, request)

    def _is_starting(self) -> bool:
        now, term = asyncio.get_running_loop().time(), self._node.raft.term
        if term != self._term:
            self._term, self._asked_first = term, now
            self._begin()
        return now < self._asked_first + STARTING_S

    def _begin(self) -> None:
        broken: list[str] = []
        with contextlib.suppress(FileNotFoundError):
            broken = Path(self._node.options.value("Db"), FAULTS).read_text(encoding="utf-8").split()
        self._scripted, self._enabled_at = dict(word.partition("=")[::2] for word in broken), {}
        stored = [stream[len(PREFIX) :] for stream in self._node.streams.names() if stream.startswith(PREFIX)]
        names = [*NAMES, *(name for name in stored if name not in NAMES and self._data(name))]
        self._found, self._going = {name: self._status(name) for name in names}, {}
        self._found.update((name, (LOADED, "")) for name in names if _cannot_start(self._data(name)))
        self._stalled = {name for name in names if f"stall:{name}" in broken}
        if "*" in broken:
            self._found = dict.fromkeys(names, (FAULTED, ALL_STOPPED))
        self._found.update((name, (FAULTED, TOO_SLOW)) for name in broken if name in names)
        self._found.update((name, MISREPORTED) for name in names if f"misreported:{name}" in broken)

    def _data(self, name: str) -> dict[str, t.Any]:
        """As it was last written; empty for one that was removed."""
        first = {"query": "", "enabled": self._node.named["StartStandardProjections"], "config": SETTINGS, "from": ""}
        return t.cast("dict[str, t.Any]", self._node.streams.last(PREFIX + name) or (first if name in NAMES else {}))

    def _status(self, name: str) -> tuple[str, str]:
        data = self._data(name)
        is_cut = data["query"].count("(") != data["query"].count(")")
        if is_cut or not (data["query"] or name in NAMES):
            status = f"Faulted/Stopped{' (Enabled)' * data['enabled']}" if data.get("has_run") else "Faulted"
            return status, "Unexpected end of input (<anonymous>:1:53)" if is_cut else NO_SOURCE
        if not data["enabled"]:
            return STOPPED, ""
        if _cannot_start(data) or (name not in NAMES and str(self._node.named["RunProjections"]).lower() == "system"):
            return NOT_STARTED, ""
        for stream in _outputs(data):
            if self._writers().get(stream, name) != name:
                return FAULTED, OTHER_WRITER.format(stream)
        for stream, event_type in data.get("unsaved", {}).items():
            if _list_emitted(data).get(stream, event_type) != event_type:
                return FAULTED, OTHER_EVENT.format(stream)
        if data["from"] not in ("", _source(data["query"])):
            return FAULTED, OTHER_CHECKPOINT.format(data["from"], _source(data["query"]))
        return RUNNING, ""

    def _writers(self) -> dict[str, str]:
        return self._node.streams.last(WRITERS) or {}

    def _restart(self, request: Request) -> Response:
        if "json" not in request.headers.get("content-type", ""):
            return Response(415)
        self._found = {name: self._status(name) for name in self._found}
        self._stalled.clear()
        return Response.of_json("Restarting")

    async def _create(self, request: Request) -> Response:
        query, name, text = request.query, request.query.get("name", ""), request.body.decode("utf-8-sig")
        if self._going.pop(name, None) is not None:
            del self._found[name]
        if name in self._found:
            return Response.of_text(f"Duplicate projection names : {name}", 409)
        config = {**SETTINGS, "emitEnabled": _is_on(query.get("emit", ""))}
        enabled = _is_on(query.get("enabled", "yes"))
        await self._change(name, {"query": text, "enabled": enabled, "config": config, "from": ""})
        location = f"{self._node.scheme}://{request.local}/projection/{name}"
        return Response(201, {"Location": location}, b'{"name": "%s"}' % name.encode())

    async def _change(self, name: str, change: dict[str, t.Any]) -> Response:
        data = {**self._data(name), **change}
        if data["enabled"] and not data["from"]:  # it writes a checkpoint soon
            data["from"] = _source(data["query"])
        await keep(self._node, PREFIX + name, "$ProjectionUpdated", data)
        self._found[name] = self._status(name)
        if self._found[name][0] == RUNNING:
            self._enabled_at[name] = asyncio.get_running_loop().time()
            await self._run(name, data)
        return Response(408) if change.get("enabled") and _cannot_start(data) else Response.of_json({"name": name})

    async def _run(self, name: str, data: dict[str, t.Any]) -> None:
        """What a running projection leaves behind, as if each stream that it names got an event at once."""
        outputs = _outputs(data)
        for stream in outputs if data.get("is_reset") else ():
            await keep(self._node, f"$${stream}", "$metadata", {"$tb": 3, "$acl": {}})
        if outputs:
            await keep(self._node, WRITERS, "writers", {**self._writers(), **dict.fromkeys(outputs, name)})
        if data.get("is_reset") or data.get("unsaved") or not data.get("has_run"):
            await keep(
                self._node,
                PREFIX + name,
                "$ProjectionUpdated",
                {**data, "has_run": True, "is_reset": False, "unsaved": {}},
            )

    async def _obey(self, name: str, command: str) -> Response:
        if command == "enable" and self._found[name] == MISREPORTED:
            self._found[name] = ("Faulted/Initial (Enabled)", MISREPORTED[1])
            return Response.of_json({"name": name})
        if command == "abort":
            self._stalled.discard(name)
        change: dict[str, t.Any] = (
            {"from": "", "is_reset": True} if command == "reset" else {"enabled": command == "enable"}
        )
        if command in ("abort", "reset"):  # an abort writes no checkpoint, so what was emitted is emitted again
            change["unsaved"] = _list_emitted(self._data(name)) if command == "abort" else {}
        return await self._change(name, change)

    async def _about(self, name: str, part: str, request: Request) -> Response:
        data = self._data(name) or {"query": "", "config": {}}  # while it is being removed
        is_on = not self._found[name][0].startswith((STOPPED, "Faulted"))
        if part.startswith("command/"):
            return await self._obey(name, part.partition("/")[2])
        if request.method == "GET":
            if part == "query":
                shown = {"name": name, "query": data["query"], "emitEnabled": data["config"].get("emitEnabled")}
                return Response.of_json({key: value for key, value in shown.items() if value})
            if part == "config":  # without what is 0 or false
                return Response.of_json({key: value for key, value in data["config"].items() if value})
            return Response.of_json({"projections": [self._shown(name)]} if part else self._shown(name))
        if part == "query":
            emit = {"emitEnabled": _is_on(request.query["emit"])} if "emit" in request.query else {}
            text = request.body.decode("utf-8-sig")
            return await self._change(name, {"query": text, "config": {**data["config"], **emit}})
        if is_on:
            doing = "update the config of" if part else "delete"
            return Response.of_text(f"Cannot {doing} a projection that hasn't been stopped or faulted.", 500)
        if part == "config":
            return await self._change(name, {"config": json.loads(request.body)})
        if name in NAMES:
            return Response.of_text("We currently don't allow for the deletion of System Projections.", 500)
        await keep(self._node, PREFIX + name, "$ProjectionDeleted", {})
        writers = {stream: "" if writer == name else writer for stream, writer in self._writers().items()}
        await keep(self._node, WRITERS, "writers", writers)
        self._going[name] = LINGERS
        return Response.of_json({"name": name})

    def _shown(self, name: str) -> dict[str, t.Any]:
        status, reason = self._found[name]
        progress = -1.0 if reason == ALL_STOPPED else 100.0
        work = {"checkpointStatus": "Writing (1)", "bufferedEvents": 399} if name in self._stalled else {}
        return {
            **work,
            "name": name,
            "status": status,
            "stateReason": reason,
            "progress": progress,
            "mode": "Continuous",
            **(self._show_phase(name) if status == RUNNING else {}),
        }

    def _show_phase(self, name: str) -> dict[str, t.Any]:
        """The fields of a started projection that depend on the time since its start."""
        age_s = asyncio.get_running_loop().time() - self._enabled_at.get(name, self._asked_first)
        query = self._data(name).get("query", "")
        is_outdated = ".when({})" in query and "JSON.parse(" in query and _has_state_as_object()
        if is_outdated or f"break:{name}" in self._scripted:
            faulted_s = age_s - float(self._scripted.get(f"break:{name}") or LOOKS_WELL_S)
            if faulted_s < 0:
                return {"progress": -1.0, "eventsProcessedAfterRestart": 0, "bufferedEvents": 0}
            if faulted_s < STOPPING_S:
                return {"status": "Running/FaultedStopping", "progress": 0.0, "bufferedEvents": 104}
            return {"status": FAULTED, "stateReason": NOT_JSON.format(name)}
        lag_s = float(self._scripted.get(f"lag:{name}", 0))
        if age_s < lag_s:
            done = {"progress": 100 * age_s / lag_s, "eventsProcessedAfterRestart": int(100 * age_s)}
            return {"status": "Running/Paused", "bufferedEvents": 5000, **done}
        if f"recovered:{name}" in self._scripted:
            return {
                "eventsProcessedAfterRestart": 1000,
                "readsInProgress": 1,
                "writePendingEventsAfterCheckpoint": 1000,
            }
        return {"eventsProcessedAfterRestart": int(f"idle:{name}" not in self._scripted)}


def _cannot_start(data: dict[str, t.Any]) -> bool:
    """Whether it is enabled with thresholds that a server stores, and cannot run."""
    handled = data["config"].get("checkpointHandledThreshold", 0)
    return bool(data["enabled"]) and not 0 < handled <= data["config"].get("checkpointUnhandledBytesThreshold", 0)


def _outputs(data: dict[str, t.Any]) -> list[str]:
    return re.findall(r"(?:emit|linkTo)\('([^']+)',", data["query"]) if data["config"].get("emitEnabled") else []


def _list_emitted(data: dict[str, t.Any]) -> dict[str, str]:
    """Return the type of event that the query emits to each stream."""
    return dict(re.findall(r"emit\('([^']+)', *'([^']+)'", data["query"]))


def _source(query: str) -> str:
    """Which kind of position its checkpoints have."""
    return "Position" if "fromAll(" in query else "Stream" if query else ""


def _is_on(value: str) -> bool:
    return value.lower() in ("yes", "true", "1")


def _has_state_as_object() -> bool:
    """The vendor changed what transformBy gets in 26.0.3 and in 26.1.1."""
    return bool(server_traits.has(VERSION, "26.1.1", earlier=("26.0.3",)))
