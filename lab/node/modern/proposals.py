# SPDX-License-Identifier: GPL-3.0-or-later
"""``proposal.chk``, from 20.10 on: the next epoch number is above it. A replica leaves it at -1 (measured)."""

from __future__ import annotations

import contextlib
import typing as t

from lab.node.log import Checkpoint, FileBallotBox

if t.TYPE_CHECKING:
    from pathlib import Path

    from lab.node.raft import Ballot


class ProposalBox(FileBallotBox):
    """A ballot whose term is at least the number in that file."""

    def __init__(self, directory: Path, last_term: int, *, is_replica: bool) -> None:
        self._proposal = directory / "proposal.chk"
        self._is_replica = is_replica
        with contextlib.closing(Checkpoint(self._proposal, -1)) as proposal:
            self.was_behind = last_term > max(proposal.position, 0)
            super().__init__(directory, max(last_term, proposal.position))

    def save(self, ballot: Ballot) -> None:
        super().save(ballot)
        if not self._is_replica:
            with contextlib.closing(Checkpoint(self._proposal)) as proposal:
                proposal.write(ballot.term)
