# SPDX-License-Identifier: GPL-3.0-or-later
"""What only the leader answers and every node is asked, and what it keeps of that: the last event of a stream."""

from __future__ import annotations

import asyncio
import json
import typing as t
import uuid
from urllib.parse import quote, urlencode

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.streams import to_payload

if t.TYPE_CHECKING:
    from lab.node.modern.node import ModernNode

SILENCE_S = 60.0


async def ask_leader(node: ModernNode, request: Request) -> Response:
    """The request, sent on; without a leader there is no answer. A password survives this, a certificate does not."""
    if node.identity and node.master and "authorization" not in request.headers:
        return Response(401)
    sent = {name: text for name, text in request.headers.items() if name in ("authorization", "content-type")}
    path = quote(request.path) + (f"?{urlencode(request.query)}" if request.query else "")
    try:
        answer = await node.ask_master(request.method, path, request.body, sent)
    except GossipError:
        await asyncio.sleep(SILENCE_S)
        return Response(503)
    return Response(answer.status, {"Content-Type": "application/json"}, answer.body)


async def keep(node: ModernNode, stream: str, kind: str, data: object) -> None:
    """Committed when this returns."""
    event = {"eventId": str(uuid.uuid4()), "eventType": kind, "data": data}
    await node.append(to_payload(stream, json.dumps([event]).encode()))
