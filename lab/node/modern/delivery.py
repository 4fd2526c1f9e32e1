# SPDX-License-Identifier: GPL-3.0-or-later
"""The buffers of a subscription group, with the ways in which 24.10.14 and 26.1.0 were measured to lose messages.

There is no gRPC, so a test describes the group with ``PUT /lab/subscriptions/STREAM/GROUP`` and any keys of ``STORED``.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Response
from lab.node.version import VERSION

STORED: dict[str, t.Any] = {
    "connected": False,  # or the number of consumers
    "hanging": 0,  # how many of them the next leader never answers, as happens on 23.10.8
    "acknowledges": True,
    "filtered": False,
    "from_end": False,  # it starts at the end of its stream, and has no checkpoint yet
    "waiting": 0,
    "in_flight": 0,  # events that the consumer has got, and does not acknowledge
    "first_parked": 0,
    "end_parked": 0,
    "processed": [],  # the parked messages that the consumer has acknowledged
    "skipped": 0,
    "term": -1,
}
WINDOW = 10


class Delivery:
    """What the leader has in memory about one group. ``stored`` is the part that survives an election."""

    def __init__(self) -> None:
        self._replayed: list[int] = []
        self._delivered = 0
        self._is_stuck = False

    def advance(self, stored: dict[str, t.Any], term: int) -> None:
        """Apply an election, and let the consumer process one window of messages."""
        if stored["term"] != term and (stored["filtered"] or stored["from_end"]):
            dropped = stored["in_flight"] if stored["from_end"] else min(stored["in_flight"], 1)
            skipped = stored["skipped"] + stored["waiting"] + dropped
            stored.update(skipped=skipped, waiting=0, in_flight=stored["in_flight"] - dropped, term=term)
        if stored["connected"] and stored["acknowledges"]:
            done, self._replayed = self._replayed[:WINDOW], self._replayed[WINDOW:]
            taken = min(WINDOW - len(done), stored["waiting"])
            stored.update(processed=stored["processed"] + done, waiting=stored["waiting"] - taken)
            self._delivered += len(done) + taken

    def describe(self, stored: dict[str, t.Any], stream: str) -> dict[str, t.Any]:
        in_flight = min(WINDOW, len(self._replayed)) if stored["connected"] else 0
        last = self._delivered + stored["waiting"] + stored["in_flight"]
        checkpoint = last + 1000 if stored["filtered"] and not stored["in_flight"] else self._delivered
        position = "C:{0}/P:{0}" if stream == "$all" else "{0}"
        return {
            "status": "ReplayingParkedMessages, Live" if self._is_stuck else "Live",
            "totalItemsProcessed": self._delivered + in_flight + stored["in_flight"],
            "lastCheckpointedEventPosition": None if stored["from_end"] else position.format(checkpoint),
            "lastKnownEventPosition": position.format(last),
            "readBufferCount": stored["waiting"],
            "retryBufferCount": len(self._replayed) - in_flight,
            "outstandingMessagesCount": in_flight + stored["in_flight"],
            "connections": [{"username": "admin"}] * stored["connected"],
            "parkedMessageCount": stored["end_parked"] - stored["first_parked"],
        }

    def replay(self, stored: dict[str, t.Any], stop_at: str) -> Response:
        if not stop_at.isdecimal():
            return Response(400)
        self._is_stuck |= int(stop_at) == 0
        if not self._is_stuck:
            end = min(int(stop_at), stored["end_parked"])
            self._replayed += range(stored["first_parked"], end)
            if end > stored["first_parked"] or server_traits.traits(VERSION).parks_again:
                stored["first_parked"] = end
        return Response.of_json({"result": "Success"})


def view_parked(stored: dict[str, t.Any], stream: str, start: str) -> Response:
    """Return a page with one entry of the parked stream."""
    if not stored["end_parked"]:
        return Response(404)
    number = stored["end_parked"] - 1 if start == "head" else int(start)
    entries = [{"title": f"{number}@{stream}"}] if stored["first_parked"] <= number < stored["end_parked"] else []
    return Response.of_json({"eTag": f"{number};-1120115780" if start == "head" else None, "entries": entries})
