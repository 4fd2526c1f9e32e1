# SPDX-License-Identifier: GPL-3.0-or-later
"""What a start needs from the controller if no preflight has seen the other hosts.

An empty voter that finds no quorum cannot tell a first deployment from the loss of most disks. So the task ends with a
``Question``, the controller looks at the other hosts, and runs the task again with the ``Survey`` that answers it.
"""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass

from ...common.errors import ServiceError

# Node -> whether it has data; None where no one knows: its machine was not asked, or its disk is away.
HasData = t.Mapping[str, t.Optional[bool]]


@dataclass(frozen=True)
class Survey:
    """``others``: what the controller has found; None until it was asked. ``cluster``: the name to type in ``new``.

    ``is_new``: the operator has typed it. ``wait_s`` and ``stall_s``: as in the option ``cluster``.
    """

    others: HasData | None
    cluster: str
    is_new: bool = False
    wait_s: float = 0.0
    stall_s: float = 0.0


@dataclass(frozen=True)
class Question:
    """Where the other nodes may have data. ``configs`` and ``directories`` are those of this service's ``voters``.

    ``seeds``: the addresses of the other servers. ``local``: for those that are on this host, whether they have data.
    """

    size: int
    voters: int
    configs: t.Sequence[str]
    directories: t.Sequence[str]
    seeds: t.Sequence[str]
    local: HasData
    has_manager: bool = False
    has_data: bool = False  # another voter of this service has them


class Unanswered(ServiceError):
    """Ends a task before its first change, until the controller has answered ``question``."""

    def __init__(self, question: Question, service: str) -> None:
        super().__init__("it has no data, and those of the other hosts were not seen", where=service)
        self.question = question

    def facts(self) -> dict[str, t.Any]:
        return {**super().facts(), "question": asdict(self.question)}
