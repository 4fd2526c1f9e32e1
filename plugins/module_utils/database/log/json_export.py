# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes events as JSON lines. The lines are ASCII, so that no name can act on a terminal."""

from __future__ import annotations

import base64
import functools
import typing as t
from json.encoder import encode_basestring_ascii as quote

from ...common.errors import ServiceError
from ...common.untrusted_input import make_printable
from .points import SECOND, format_second
from .records import JSON, PROPERTIES, REDACTED, Record, is_generated

PIECE_LENGTH = 256 * 1024  # escaping can make a text six times as long


def format_pieces(event: Record, *, with_data: bool) -> t.Iterable[str]:
    """Return the line of an event in pieces of bounded size. Data that are not UTF-8 come in ``data_base64``."""
    flags, (second, fraction) = event.flags, divmod(event.time, SECOND)
    line = (
        f'{{"position": {event.position}, "time": "{_format_second(second)}.{fraction:07d}Z", '
        f'"stream": {_quote_name(event.stream)}, "number": {event.number}, '
        f'"type": {_quote_name(event.type)}, "id": "{event.id}", "size": {0 if flags & REDACTED else event.size}'
    )
    if not with_data:
        return (line + "}\n",)
    if is_generated(event):
        line += ', "generated": true'
    line += ', "json": true' if flags & JSON else ', "json": false'
    if event.length <= PIECE_LENGTH and not flags & PROPERTIES:  # nearly all events
        try:
            return (f'{line}, "data": {quote(event.data.decode())}, "metadata": {quote(event.metadata.decode())}}}\n',)
        except UnicodeDecodeError:  # binary content takes the slower way below
            pass
    return _format_with_content(line, event)


def _format_with_content(line: str, event: Record) -> t.Iterator[str]:
    """Yield the start of a line, and then the data and metadata of a large or binary event, in pieces."""
    if event.flags & PROPERTIES:  # a protobuf Struct, not the client's bytes
        metadata = "properties_base64", base64.b64encode(event.metadata).decode()
    else:
        metadata = _choose_text_field("metadata", event.metadata)
    for key, text in (_choose_text_field("data", event.data), metadata):
        yield f'{line}, "{key}": "'
        for start in range(0, len(text), PIECE_LENGTH):
            yield quote(text[start : start + PIECE_LENGTH])[1:-1]
        line = '"'
    yield line + "}\n"


@functools.lru_cache(maxsize=4)  # few, because a name can be huge
def _quote_name(name: bytes) -> str:
    """Return the name of a stream or an event type as a JSON string."""
    return quote(name.decode("utf-8", "replace"))


@functools.lru_cache(maxsize=1)
def _format_second(second: int) -> str:
    """Format a second since the year 1 as a date and a time, without the zone."""
    return format_second(second * SECOND)[:-1]


def explain_empty(stream: str | None) -> ServiceError:
    """Return the error for an export without events, which could be taken for the proof that a stream had none."""
    where = "in the span" if stream is None else f"of the stream {make_printable(repr(stream))}"
    return ServiceError(
        f"found no event {where}, so nothing was exported",
        hint="Check the name and the span. In a shell, a name with $ needs single quotes. With a space or a backslash, "
        """use JSON: -e '{"stream": "NAME"}'""",
    )


def _choose_text_field(key: str, content: bytes) -> tuple[str, str]:
    """Return the key and the text for data or metadata: as they are if they are UTF-8, or else in Base64."""
    try:
        return key, content.decode()
    except UnicodeDecodeError:
        return f"{key}_base64", base64.b64encode(content).decode()
