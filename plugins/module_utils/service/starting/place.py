# SPDX-License-Identifier: GPL-3.0-or-later
"""Says where a node with given options looks for its data."""

from __future__ import annotations

import os
import typing as t
from dataclasses import dataclass, field

from ...config import addresses, layers
from ...config.effective import Effective

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint


@dataclass(frozen=True)
class Place:
    """The directories in which a node looks for its data. ``option``: the option or variable that sets ``db``.

    ``config``: its file, empty if it has none. ``effective``: all its options, if they are known.
    """

    config: str
    db: str
    index: str
    in_memory: bool
    option: str
    votes: bool = True
    effective: Effective | None = field(default=None, compare=False, repr=False)

    @property
    def name(self) -> str:
        return os.path.basename(self.config).partition(".")[0]

    @property
    def addresses(self) -> frozenset[Endpoint]:
        """The addresses by which the other nodes know this one."""
        return frozenset(addresses.list_known_addresses(self.effective.by_name) if self.effective else ())


def make_place(effective: Effective, config: str) -> Place:
    """Return the directories in which a node with these options looks for its data."""
    db = effective["Db"]
    is_replica = "ReadOnlyReplica" in effective and effective.value("ReadOnlyReplica")
    return Place(
        config=config,
        db=str(db.value),
        index=str(effective.value("Index") or os.path.join(str(db.value), "index")),
        in_memory=bool(effective.value("MemDb")),
        option="EVENTSTORE_DB" if db.source == layers.ENVIRONMENT else "Db",
        votes=effective.value("ClusterSize") > 1 and not is_replica,
        effective=effective,
    )
