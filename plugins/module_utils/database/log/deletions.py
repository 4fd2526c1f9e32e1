# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells which events hide others: a hard delete, and the metadata of a stream (SystemNames.cs, StreamMetadata.cs)."""

from __future__ import annotations

import re
import typing as t

from ...common.errors import FormatError
from ...common.untrusted_input import parse_json
from .records import DELETES, LARGEST_NUMBERS, Record

METADATA = b"$$"  # before the name of the stream that they are about
TRUNCATE_BEFORE = "$tb"
HARD, SOFT = "hard delete", "soft delete"
_LIMIT = re.compile(rb"tb|max")  # most metadata have none, and need not be parsed
_LONGEST_BYTES = 256 * 1024  # of metadata that are parsed; JSON takes many times its size in memory
_LONGEST_LENIENT_BYTES = 4096
_LENIENT = re.compile(
    rb"""(?P<kept>"(?:[^"\\]|\\.)*")|'(?P<quoted>(?:[^'\\]|\\.)*)'|(?<![\w$])(?P<bare>[\w$]+)(?=\s*:)"""
    rb"|,(?=\s*[}\]])|/\*.*?\*/|//[^\n]*",
    re.DOTALL,
)
_HOUSEKEEPING = re.compile(
    rb"\$(?:stats-|scavenge|auto-scavenge|epoch-information|connectors|users-password-|persistentSubscriptionConfig"
    rb"|projections-\$|(?:projections|persistentsubscription)-.*-(?:checkpoint|order|partitions|emittedstreams)$|et$)"
)


class Deletion(t.NamedTuple):
    """A stream that loses events. ``how``: HARD, SOFT, or the limits in its metadata, in words."""

    stream: bytes
    how: str


def read_limits(record: Record) -> dict[str, int]:
    """Return the settings of a stream's metadata that hide events; none for any other record."""
    if not record.stream.startswith(METADATA) or record.size > _LONGEST_BYTES or not _LIMIT.search(record.data):
        return {}
    content = parse_metadata(record.data)
    given = content if isinstance(content, dict) else {}
    limits = {name: given.get(name) for name in (TRUNCATE_BEFORE, "$maxCount", "$maxAge")}
    numbers = {name: value for name, value in limits.items() if isinstance(value, int)}
    # The server takes a maximum of 0 or less for no limit.
    return {name: value for name, value in numbers.items() if value > 0 or name == TRUNCATE_BEFORE}


def parse_metadata(data: bytes) -> object:
    """Parse the metadata of a stream as the server does; None if it would find no JSON."""
    try:
        return parse_json(data)
    except FormatError:
        return _parse_leniently(data)


def _parse_leniently(data: bytes) -> object:
    """Parse what the server's Json.NET accepts beyond JSON: single quotes, bare keys, comments and trailing commas."""

    def normalize(token: re.Match[bytes]) -> bytes:
        """Return a token as strict JSON: a name in double quotes, and nothing for a comment or a trailing comma."""
        name = token["quoted"] if token["bare"] is None else token["bare"]
        return (token["kept"] or b"") if name is None else b'"%b"' % re.sub(rb'["\\]', b"_", name)

    try:
        return parse_json(_LENIENT.sub(normalize, data)) if len(data) <= _LONGEST_LENIENT_BYTES else None
    except FormatError:  # the server treats such metadata as empty
        return None


def is_housekeeping(stream: bytes) -> bool:
    """Tell whether the server sets the limits of this stream itself, as it does for checkpoints and statistics."""
    return bool(_HOUSEKEEPING.match(stream))


def is_soft_delete(limits: t.Mapping[str, int]) -> bool:
    """Tell whether metadata with these limits hide the whole stream."""
    return limits.get(TRUNCATE_BEFORE) in LARGEST_NUMBERS


def describe_deletion(event: Record) -> Deletion | None:
    """Return the stream whose events this event hides, and how it does so; None if it hides none."""
    if event.flags & DELETES:
        return Deletion(event.stream, HARD)
    stream, limits = event.stream[len(METADATA) :], read_limits(event)
    if is_soft_delete(limits):
        return Deletion(stream, SOFT)
    if is_housekeeping(stream):
        return None
    words = [f"{name} {value}" for name, value in limits.items() if value > 0]
    return Deletion(stream, ", ".join(words)) if words else None
