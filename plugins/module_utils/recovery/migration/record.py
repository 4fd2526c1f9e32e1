# SPDX-License-Identifier: GPL-3.0-or-later
"""Records how far a migration has come, in ``CONFIG.migration`` next to the configuration of each new node."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

from ...common.errors import FormatError, ServiceError
from ...common.untrusted_input import parse_json
from ...host.files import notes

SUFFIX, FORMAT = ".migration", 1
COPYING = "copying"  # the node is held, and has a copy that the next run may change
SWITCHING = "switching"  # the same, and the old cluster may be stopped
STARTED = "started"  # all copies were proved, and the node may have taken writes. Nothing is copied any more
FINISHED = "finished"
ABANDONED = "abandoned"  # the node is held, and the old cluster has returned
RETURNING = "returning"  # the node is held, and the old cluster is about to return
# The nodes change their phase one by one. If they differ, the cluster is in the last of their phases in this order.
PHASES = (COPYING, SWITCHING, STARTED, FINISHED, ABANDONED, RETURNING)


class Record(t.NamedTuple):
    """``marker``: the token of the copy's history marker. ``source``: the node, as HOST/NAME, that was copied last.

    ``is_scavenged``: that log has scavenged chunks. ``indexed``: where it ended when its index was built.
    ``projections``: those that the switch stops, and that have to be enabled on the cluster that runs next.
    ``stopped_at``: the Unix time at which the outage began; 0 once the switch has finished.
    ``fork``: where the old log ended, once the node may have run. ``database``: the ID of that log.
    ``index_limit``: how far the index can reach, even if its last build was interrupted.
    ``acknowledged``: no write beyond this position had reached an old majority at the switch; None if that is unknown.
    """

    phase: str
    marker: str = ""
    source: str = ""
    is_scavenged: bool = False
    indexed: int = 0
    projections: t.Sequence[str] = ()
    stopped_at: float = 0.0
    fork: int | None = None
    database: str = ""
    index_limit: int = 0
    acknowledged: int | None = None


def read(config: str) -> Record | None:
    """Read the record of a node; None if it has none. Raise ServiceError if it is corrupt, or of a later release."""
    text = notes.read_if_exists(Path(config + SUFFIX))
    if text is None:
        return None
    try:
        fields = dict(parse_json(text))
        record = Record(**fields) if fields.pop("format") == FORMAT else None
    except (FormatError, KeyError, TypeError, ValueError):
        record = None
    if record is None or record.phase not in PHASES:
        raise ServiceError(
            f"expected the record of a migration in format {FORMAT}, so the node may have taken writes",
            where=config + SUFFIX,
            hint="Nothing was changed. Use the release that wrote it, or copy the file from another new host",
        )
    return record


def write(config: str, record: Record) -> None:
    notes.write(Path(config + SUFFIX), json.dumps({"format": FORMAT, **record._asdict()}) + "\n", 0o644)


def find_phase(records: t.Iterable[Record]) -> str:
    """Return the phase of a cluster whose nodes have these records; empty if no migration has begun."""
    return max((record.phase for record in records), key=PHASES.index, default="")
