# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses options of the new nodes that do not fit the old database. The trial node would not notice them."""

from __future__ import annotations

import typing as t

from ...common import server_traits
from ...common.errors import Again, Playbook, Problem, Remedy, join_list
from ...common.space import CHUNK_BYTES
from ...database.gate import list_names
from ...deploy.upgrade.configuration import OBEYS_CHUNK_SIZE
from ...deploy.upgrade.obstacles.assessment import ACCEPT
from .situation import UNCHANGED, Cluster, Situation, Wish

if t.TYPE_CHECKING:
    from .listing import Listing

PROJECTIONS = "migration-projections"
# No restart is needed, because the migration stops the new nodes anyway.
APPLY = Remedy("To apply that", Playbook("site"), Again())


def check_options(now: Situation, wish: Wish, projections: t.Sequence[str], log: Listing) -> list[Problem]:
    """Check every new node against the old ``log``, and the ``projections`` that run on the old cluster."""
    return [*_check_chunk_size(now.new, log), *_check_projections(now.new, wish, projections)]


def _check_chunk_size(new: Cluster, log: Listing) -> t.Iterator[Problem]:
    """A node with another size exits as soon as its log passes that size, which can be long after the switch."""
    if not server_traits.has(new.version, OBEYS_CHUNK_SIZE):
        return
    size = min(chunk.end - chunk.start for chunk in log.chunks)  # a scavenge merges chunks
    cure = "Remove ChunkSize from the inventory" if size == CHUNK_BYTES else f"Set ChunkSize to {size}"
    for node in new.nodes:
        given = int(node.options.get("ChunkSize", size))
        if given != size:
            text = f"ChunkSize is {given}, but the old chunks have {size} bytes, so the node would call them corrupt"
            yield Problem("chunk-size-differs", text, f"{UNCHANGED}. {cure}", node.name, [APPLY])


def _check_projections(new: Cluster, wish: Wish, running: t.Sequence[str]) -> t.Iterator[Problem]:
    modes = {node.projections for node in new.nodes}
    dropped = [name for name in running if "none" in modes or ("system" in modes and not name.startswith("$"))]
    if dropped and PROJECTIONS not in wish.accepted:
        text = f"the options of {new.name} would not let these projections run: {list_names(dropped)}"
        hint = f"{UNCHANGED}. Set RunProjections in its eventstore_database_options"
        again = Again({ACCEPT: join_list([*wish.accepted, PROJECTIONS])})
        without = Remedy("To go on without them", again, discards="their further output")
        yield Problem(PROJECTIONS, text, hint, remedies=[APPLY, without])
