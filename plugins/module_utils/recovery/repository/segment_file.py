# SPDX-License-Identifier: GPL-3.0-or-later
"""The content of a segment: one line of JSON, then records exactly as the chunk has them."""

from __future__ import annotations

import hashlib
import json
import typing as t

from ...common.errors import CorruptionError, FormatError
from ...common.untrusted_input import parse_json
from ...database.log.records import DATA, DELETES, Record, parse_record, read_length

if t.TYPE_CHECKING:
    from pathlib import Path

FORMAT = 1


class Content(t.NamedTuple):
    """The ``records`` from the position ``start`` on, with the ``header`` of their chunk.

    ``footer``: that of the chunk if these records complete it, else empty. ``history``: the name of the node's history.
    ``version``: that of its server. ``node``: its name. Each of these is empty if it is unknown.
    """

    start: int
    records: bytes
    header: bytes
    footer: bytes = b""
    history: str = ""
    version: str = ""
    node: str = ""

    def compute_checksum(self) -> str:
        """Return the SHA-256 of the position and of all bytes that a restore writes."""
        return hashlib.sha256(b"%d\n" % self.start + self.header + self.footer + self.records).hexdigest()

    def read_last_time(self) -> int | None:
        """Return the ticks of the last record; None if there is none that can be read."""
        try:
            length = read_length(self.records[-4:], 0)
            return parse_record(self.records[-length:], 0, length).time
        except FormatError:
            return None

    def read_events_back(self) -> t.Iterator[Record]:
        """Yield the events, the last one first, also those of open transactions; FormatError for a corrupt record."""
        at = len(self.records)
        while at > 0:
            length = read_length(self.records, at - 4)
            at -= length
            record = parse_record(self.records, at, length)
            if record.flags & (DATA | DELETES):
                yield record

    def to_bytes(self) -> bytes:
        """Return the segment as it is stored."""
        head = {
            "format": FORMAT,
            "start": self.start,
            "sha256": self.compute_checksum(),
            "header": self.header.hex(),
            "footer": self.footer.hex(),
            "history": self.history,
            "version": self.version,
        }
        if self.node:
            head["node"] = self.node
        return json.dumps(head).encode() + b"\n" + self.records


def read(path: Path) -> Content:
    """Read a downloaded segment. Raise CorruptionError if it is damaged, and FormatError for another format."""
    line, _newline, records = path.read_bytes().partition(b"\n")
    damaged = CorruptionError("the segment is corrupt", where=path.name, hint="Restore to a time before it")
    try:
        head = parse_json(line)
        stated_format = head["format"]
        if stated_format == FORMAT:
            header, footer = bytes.fromhex(head["header"]), bytes.fromhex(head["footer"])
            content = Content(int(head["start"]), records, header, footer, str(head["history"]), str(head["version"]))
            if content.compute_checksum() != head["sha256"]:
                raise damaged
            return content._replace(node=str(head.get("node", "")))
    except (FormatError, LookupError, TypeError, ValueError):
        raise damaged from None
    problem = f"expected a segment of format {FORMAT}, found format {stated_format}"
    raise FormatError(problem, where=path.name, hint="Upgrade this collection")
