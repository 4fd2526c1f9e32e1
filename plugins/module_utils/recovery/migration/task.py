# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The operations of the module es_migrate on a Linux host. Those for an old node only read.

Each operation is a start of Python, and several fall into the outage. So the others import their own large parts.
"""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.differences import Transfer
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Node, Request
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import (
    ChunkFile,
    Listing,
    LocalFiles,
    Part,
    read_listing,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import (
    SCAN_SUFFIX,
    WINDOW_BYTES,
    Receiver,
    Survey,
)

Fields = t.Sequence[t.Any]  # of a named tuple, after JSON


class Operations:
    """Each method is an operation on one node. ``owner``: the run that holds it.

    ``software``: of a new node. ``login``: of the old cluster. Only the operations that need them get them.
    """

    def __init__(self, node: Node, owner: str = "", software: Fields = (), login: Fields = ()) -> None:
        self._node, self._software, self._login = node, software, login
        self._files = Receiver(node.config, node.db, node.index_dir, owner)

    def list_log(self, is_stopped: bool) -> Listing | str:
        """Return the listing, or why there is none at this moment."""
        if is_stopped:
            gate.require_unused(self._node.db)
        try:
            return read_listing(LocalFiles(Path(self._node.db)))
        except (FormatError, FileNotFoundError) as error:
            return str(error)

    def ask(self, requests: t.Sequence[Fields]) -> object:
        from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import queries

        return queries.ask(self._node.address, queries.Login(*self._login), [Request(*each) for each in requests])

    def inspect(self, counts: bool) -> object:
        return self._files.inspect(counts=counts)

    def clear(self, version: str) -> bool:
        return self._files.clear(version)

    def survey(self, verifies_all: bool, window: int | None) -> Survey:
        return self._files.survey(verifies_all=verifies_all, window=window)

    def hash(self, part: Fields) -> str:
        return self._files.hash_part(Part(*part))

    def cut(self, kept: t.Sequence[str], intact_end: int) -> None:
        self._files.cut(set(kept), intact_end)

    def absorb(self, transfers: t.Sequence[Fields], end: Fields | None) -> tuple[list[str], Survey | None]:
        """Return the corrupt chunks. After the last batch, which has the ``end`` of the log, also survey the copy."""
        corrupt = self._files.absorb(Transfer(ChunkFile(*chunk), offset) for chunk, offset in transfers)
        if corrupt or end is None:
            return corrupt, None
        self._files.advance(*end)
        return [], self.survey(verifies_all=False, window=None)

    def index(self) -> bool:
        from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
        from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import trial

        return trial.build_index(self._files, Software(*self._software))

    def scan(self, until: int | None = None) -> object:
        from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.log_checks import (
            scan_log,
        )

        return scan_log(self._files.db, cache=Path(self._node.config + SCAN_SUFFIX), until=until)

    def rehearse(self, before: Fields, deleted: t.Sequence[str]) -> object:
        from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
        from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
            comparison,
            queries,
            trial,
        )

        login = queries.Login(*self._login)
        return trial.rehearse(self._files, Software(*self._software), login, comparison.Catalog(*before), deleted)

    def announce(self, projections: t.Sequence[str], stopped_at: float) -> Survey:
        """Also survey the copy, which saves an operation in the outage."""
        found = self._files.require_copy()
        changed = found._replace(phase=record.SWITCHING, projections=projections, stopped_at=stopped_at)
        record.write(self._node.config, changed)
        return self.survey(verifies_all=False, window=WINDOW_BYTES)

    def seal(self, end: int, stopped_at: float) -> None:
        self._files.seal(end, stopped_at)

    def enter(self, phase: str, projections: t.Sequence[str]) -> None:
        """Enter a phase in which nothing is copied. A node without a record may have any events."""
        if phase not in (record.FINISHED, record.RETURNING, record.ABANDONED):
            raise ServiceError(f"the phase {phase} has its own operation")
        mark = history_marker.read_mark(self._node.db)
        found = self._files.inspect(counts=False).record or record.Record(phase, fork=0)
        changed = found._replace(phase=phase, marker=mark.token if mark else "", projections=projections)
        record.write(self._node.config, changed)
        atomic.remove(self._node.config + SCAN_SUFFIX)


def run(operation: str, request: t.Mapping[str, t.Any]) -> object:
    """Do an operation. ``request`` has the ``node``, its ``arguments``, and the ``context`` for ``Operations``."""
    operations = Operations(Node(*request["node"]), **request["context"])
    return getattr(operations, operation)(**request["arguments"])
