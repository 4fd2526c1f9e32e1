# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes fresh events, as a client does: nodes can gossip well and yet acknowledge nothing."""

from __future__ import annotations

import contextlib
import threading
import time
import typing as t
import uuid

from ...common.errors import GossipError, Playbook, Problem, Remedy, ServiceError
from ...common.untrusted_input import make_printable
from ...common.wait import wait_until
from .client import EVENTS, Unauthorized

if t.TYPE_CHECKING:
    from ...common.http.client import Answer
    from ..gossip.view import Target
    from .client import Admin

STREAM = "/streams/eventstore.cluster-canary"
# Without a quorum the answer comes after 2.6 to 3.0 s (measured); to a follower of a frozen leader after 10 s.
WRITE_S = 12.0
# The others are caught up before the canary is written.
READ_S = 15.0
# Between two events to one node, and until one that is not answered counts as lost.
PULSE_S, PULSE_TIMEOUT_S = 0.1, 1.0


def write_canary(nodes: t.Sequence[Target], admin: Admin) -> str:
    """Write a new event, and return its path and id.

    Raise ServiceError unless the first node, the leader, acknowledges the event and all nodes have it.
    """
    event = str(uuid.uuid4())  # a repeated one would be acknowledged without a write
    try:
        answer = _write(nodes[0], admin, event, WRITE_S)
    except Unauthorized as error:
        raise ServiceError.of(Problem("canary-unwritten", error.problem, error.hint, nodes[0].name)) from None
    except GossipError as error:
        raise _explain_unwritten(nodes[0], error.problem) from None
    if answer.status == 404:
        text = "nodes from 20.6 on accept events over HTTP only with EnableAtomPubOverHttp"
        raise ServiceError.of(
            Problem("no-canary", text, "Set it in eventstore_database_options, or leave canary out", nodes[0].name)
        )
    if answer.status != 201:
        body = make_printable(answer.body.decode("utf-8", "replace"), 100)
        raise _explain_unwritten(nodes[0], f"HTTP status {answer.status} {body}".rstrip())
    number = answer.headers.get("location", "").rpartition("/")[2]

    def find_nodes_without_event() -> list[Target]:
        results = admin.get(nodes, f"{STREAM}/{number}")
        return [node for node, result in zip(nodes, results) if event.encode() not in result.body]

    waited = wait_until(find_nodes_without_event, lambda late: not late, timeout_s=READ_S)
    if not waited.ok:
        names = ", ".join(node.name or str(node.address) for node in waited.last)
        text = f"a new event was acknowledged, and {READ_S:g} s later these nodes do not have it: {names}"
        raise ServiceError.of(Problem("canary-unread", text, _HINT, remedies=[_LOGS]))
    return f"{STREAM}/{number} {event}"


def _write(node: Target, admin: Admin, event: str, timeout_s: float) -> Answer:
    """Write one event, with the headers that keep a follower from forwarding it."""
    body = [{"eventId": event, "eventType": "canary", "data": {"id": event}}]
    required = dict.fromkeys(("ES-RequireMaster", "ES-RequireLeader"), "True")
    return admin.send("POST", node, STREAM, body, headers={**EVENTS, **required}, timeout_s=timeout_s)


class Pulse:
    """A context manager that keeps writing to all nodes, to measure how long no leader acknowledges."""

    def __init__(self, nodes: t.Sequence[Target], admin: Admin) -> None:
        self._admin = admin
        self._over = threading.Event()
        self._acknowledged: list[float] = []  # when
        self._ended = float("inf")
        self._threads = [threading.Thread(target=self._write_to, args=(node,), daemon=True) for node in nodes]

    def __enter__(self) -> Pulse:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        self._ended = time.monotonic()
        for thread in self._threads:
            thread.join(2 * PULSE_TIMEOUT_S)

    @property
    def no_write_s(self) -> float | None:
        """The longest time in which nothing was acknowledged; None if nothing ever was."""
        times = sorted([*self._acknowledged, min(time.monotonic(), self._ended)])
        return max((round(after - before, 3) for before, after in zip(times, times[1:])), default=None)

    def _write_to(self, node: Target) -> None:
        while not self._over.wait(PULSE_S):
            with contextlib.suppress(GossipError):
                if _write(node, self._admin, str(uuid.uuid4()), PULSE_TIMEOUT_S).status == 201:
                    self._acknowledged.append(time.monotonic())


def _explain_unwritten(node: Target, reason: str) -> ServiceError:
    text = f"a new event is not acknowledged, though the cluster looks healthy: {reason}"
    return ServiceError.of(Problem("canary-unwritten", text, _HINT, node.name, [_LOGS]))


_HINT = "Do not stop any other node. Check the leader's log"
_LOGS = Remedy("To download the logs", Playbook("fetch_logs"))
