# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""What the hosts and the controller tell each other during a repair."""

from __future__ import annotations

import json
import typing as t
from dataclasses import dataclass, field

from ansible_collections.eventstore.cluster.plugins.module_utils.identity import ANY_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity.chunk_files import UNKNOWN, ChunkFile
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity.survey import Survey


@dataclass
class Copy:
    """One copy of the database: that of the node under repair, of a peer, or of a ``backup``.

    ``active_digest``: of the first ``active_bytes`` of the chunk that is active on the node under repair.
    ``proven``: the chunks that match the checksum which that node's corrupt file states.
    ``loss``: what a cut of the torn tail drops. ``was_scavenged``: events may have been erased from this copy.
    ``reported``: the faults that verify_data has found, by file name. ``repaired``: see ``record.Record``.
    """

    host: str
    name: str
    files: Survey
    database: str = ""
    history: str = ANY_HISTORY
    backup: str = ""
    runs: bool = False
    was_scavenged: bool = False
    active_bytes: int = 0
    active_digest: int = UNKNOWN
    proven: list[str] = field(default_factory=list)
    loss: str = ""
    reported: dict[str, str] = field(default_factory=dict)
    repaired: t.Sequence[t.Sequence[int]] = ()

    @property
    def label(self) -> str:
        return f"backup {self.backup} on {self.host}" if self.backup else f"{self.host}/{self.name}"

    def encode(self) -> str:
        return json.dumps({**vars(self), "files": self.files.encode()})

    @classmethod
    def decode(cls, text: str) -> Copy:
        fields = json.loads(text)
        return cls(**{**fields, "files": Survey.decode(fields["files"])})


class Transfer(t.NamedTuple):
    """The file ``path`` of ``host``, which becomes ``key``, such as ``db/chunk-000001.000000``."""

    key: str
    host: str
    path: str
    size: int
    digest: int


@dataclass
class Plan:
    """The repair of one node. ``lines`` describe it, and there are none if it has nothing to do.

    ``replaced``: the node's chunks that the transfers replace. ``unproven``: those of them whose replacement may have
    other records. ``leaving``: other keys to move aside. ``cut``: where the log is to end, at the latest.
    ``safety``: why that cut is allowed. ``written``: how far the log went when that was decided.
    ``fixed``: the names of the files that it repairs. ``left``: the error for the corruption that it does not.
    ``repaired``: what it adds to that list of ``record.Record``.
    """

    lines: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    transfers: list[Transfer] = field(default_factory=list)
    replaced: list[ChunkFile] = field(default_factory=list)
    unproven: list[str] = field(default_factory=list)
    leaving: list[str] = field(default_factory=list)
    rebuilds_index: bool = False
    cut: int | None = None
    safety: str = ""
    written: int = 0
    fixed: list[str] = field(default_factory=list)
    left: str = ""
    repaired: list[tuple[int, int]] = field(default_factory=list)

    def encode(self) -> str:
        return json.dumps(vars(self))

    @classmethod
    def decode(cls, text: str) -> Plan:
        plan = cls(**json.loads(text))
        plan.transfers = [Transfer(*transfer) for transfer in plan.transfers]
        plan.replaced = [ChunkFile(*file) for file in plan.replaced]
        return plan


# Plan.safety: the other nodes have quorum; a running peer has all that is cut; the operator accepts a loss.
QUORUM, PEER, CONFIRMED = "quorum", "peer", "confirmed"

__all__ = ["CONFIRMED", "PEER", "QUORUM", "Copy", "Plan", "Transfer"]
