# SPDX-License-Identifier: GPL-3.0-or-later
"""The metadata of the streams that a projection writes to, across a reset of the projection.

At its first write to a stream after a reset, a projection replaces the metadata of that stream by ``$tb`` and an empty
``$acl`` (measured on 24.10.14 and 26.1.0). Nothing prevents that, so the metadata are read before and written again
afterwards. Only streams that the query names in a string literal can be found, and only with AtomPub.
"""

from __future__ import annotations

import json
import re
import typing as t
import uuid
from urllib.parse import quote

from ...common.wait import wait_until
from .client import Change

# How long a projection may take to reach the first event that it writes.
FIRST_WRITE_S = 30.0
LOSS = "truncates each stream that it writes to, and removes the ACL and the other metadata of that stream"
_TRUNCATE_BEFORE = "$tb"
_WRITE = re.compile(
    r"""\b(?:emit|linkTo|linkStreamTo|copyTo|outputTo)\s*\(\s*(['"`])((?:(?!\1|\$\{)[^\\\n])+)\1\s*[,)]"""
)

Metadata = dict[str, t.Any]
Ask = t.Callable[[str], t.Any]


def find_output_streams(query: str) -> list[str]:
    """The streams that a query writes to under a fixed name."""
    return sorted({match[2] for match in _WRITE.finditer(query)})


def read(streams: t.Iterable[str], ask: Ask) -> dict[str, Metadata]:
    """Read the metadata of the streams, and return those that a reset would lose."""
    found = {stream: _read_metadata(stream, ask) for stream in streams}
    return {stream: metadata for stream, metadata in found.items() if _select_own(metadata)}


def format_metadata(saved: t.Mapping[str, Metadata]) -> str:
    """Format the streams with their metadata, as an operator would write them again."""
    return "; ".join(f"{stream} {json.dumps(_select_own(metadata))}" for stream, metadata in saved.items())


def restore(saved: t.Mapping[str, Metadata], ask: Ask, send: t.Callable[[Change], None]) -> dict[str, Metadata]:
    """Write each stream's metadata again once the projection has replaced them; return those not replaced yet."""
    waiting = dict(saved)

    def restore_replaced() -> dict[str, Metadata]:
        for stream, before in list(waiting.items()):
            now = _read_metadata(stream, ask)
            if now != before:
                event = {"eventId": str(uuid.uuid4()), "eventType": "$metadata", "data": {**now, **_select_own(before)}}
                send(Change("POST", _build_path(stream), [event], "metadata"))
                del waiting[stream]
        return waiting

    return wait_until(restore_replaced, lambda left: not left, timeout_s=FIRST_WRITE_S).last


def _read_metadata(stream: str, ask: Ask) -> Metadata:
    answer = ask(_build_path(stream))
    return answer if isinstance(answer, dict) else {}


def _select_own(metadata: Metadata) -> Metadata:
    """The metadata without those that the projection has written."""
    return {key: value for key, value in metadata.items() if key != _TRUNCATE_BEFORE and value != {}}


def _build_path(stream: str) -> str:
    return f"/streams/{quote(stream, safe='$')}/metadata"
