# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Writes events as JSON lines. The lines are ASCII, so that no name can act on a terminal."""

from __future__ import annotations

import base64
import json

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.log.records import JSON, PROPERTIES, REDACTED, Record
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import make_printable


def format_event(event: Record, *, with_data: bool = False) -> str:
    """Format an event as one line. Data that are no UTF-8 text come in ``data_base64`` in place of ``data``."""
    line: dict[str, object] = {
        "position": event.position,
        "time": format_time(event.time),
        "stream": event.stream.decode("utf-8", "replace"),
        "number": event.number,
        "type": event.type.decode("utf-8", "replace"),
        "id": event.id,
        "size": 0 if event.flags & REDACTED else event.size,
    }
    if with_data:
        line["json"] = bool(event.flags & JSON)
        line.update([_encode("data", event.data)])
        if event.flags & PROPERTIES:  # a Struct of protobuf, and not the client's bytes
            line["properties_base64"] = base64.b64encode(event.metadata).decode()
        else:
            line.update([_encode("metadata", event.metadata)])
    return json.dumps(line)


def explain_empty(stream: str | None) -> ServiceError:
    """Return the error for an export without events, which could be taken for the proof that a stream had none."""
    where = "in the span" if stream is None else f"of the stream '{make_printable(stream)}'"
    return ServiceError(
        f"found no event {where}, so nothing was exported",
        hint="Check the name and the span. In a shell, a name with $ needs single quotes",
    )


def _encode(key: str, content: bytes) -> tuple[str, str]:
    try:
        return key, content.decode()
    except UnicodeDecodeError:
        return f"{key}_base64", base64.b64encode(content).decode()


__all__ = ["explain_empty", "format_event"]
