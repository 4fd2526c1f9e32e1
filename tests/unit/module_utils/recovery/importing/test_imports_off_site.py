# SPDX-License-Identifier: GPL-3.0-or-later
"""An imported backup reaches the repository and eventstore_backup_send, and displaces no other backup there."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import Store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing import imported_backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.upload import Outbox
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    expiry,
    node_upload,
    upload,
    verification,
)
from tests.doubles.database import Database, back_up
from tests.doubles.imports import import_copy, unpack
from tests.doubles.memory_storage import add_backup, connect, list_broken_backups, locate, make_manifest

if t.TYPE_CHECKING:
    from pathlib import Path

COPY = "chunks-before-checkpoints"


def publish(files: dict[str, bytes], day: float, position: int, **fields: t.Any) -> str:
    """Upload a backup, by default an imported one."""
    fields = {"node": f"import-{position}-0123abcd", "position": position, **fields}
    content = f"up to {position}".encode()
    files[locate(content)] = content
    made = make_manifest(day, [content], **fields)
    with upload.begin_upload(connect(files), made.backup.node) as running:
        running.publish(made)
    return made.backup.name


def test_an_import_is_uploaded_once_and_is_kept_if_that_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    unpack(COPY, tmp_path / "snapshot")
    backups, stored = Store(str(tmp_path / "backups"), "orders"), tmp_path / "repository.json"
    request = imported_backup.Request(tmp_path / "snapshot", backups, "orders", "26.1.0", repository=str(stored))
    with pytest.raises(ServiceError, match=r"^(?!.*not uploaded).*no usable settings"):
        imported_backup.run(request, check=True)
    with pytest.raises(ServiceError, match=r"the backup is in .*-import-.*, but was not uploaded"):
        imported_backup.run(request, check=False)
    files: dict[str, bytes] = {}
    stored.touch()
    monkeypatch.setattr(node_upload, "open_stored", lambda _path, _cluster: connect(files))
    planned = imported_backup.run(request, check=True)
    assert (planned["changed"], files) == (True, {})
    assert "it would be uploaded to the repository" in imported_backup.format_result(planned, check=True)[-2]
    assert imported_backup.run(request, check=False) == planned
    assert not imported_backup.run(request, check=False)["changed"]
    report = verification.verify(connect(files), "es1", planned["backup"])
    assert (report.backup, report.faults, list_broken_backups(files)) == (planned["backup"], [], [])


def test_the_job_sends_an_import_last_and_not_as_the_newest_copy(tmp_path: Path) -> None:
    unpack(COPY, tmp_path / "snapshot")
    imported = import_copy(tmp_path / "snapshot", tmp_path / "backups")["backup"]
    nodes = [{"name": "es2/database", "data": str(tmp_path / "data")}]
    command = f'echo "$NAME" >> {tmp_path}/sent'
    outbox = Outbox({"cluster": {"name": "orders"}, "nodes": nodes, "path": f"{tmp_path}/backups", "send": command})
    assert [each.name for each in outbox.list_waiting()] == [imported]
    database = Database(tmp_path / "data")
    database.write(100)
    own = back_up(database.path, tmp_path / "backups", "20200101T000000Z").name
    outbox.send(print)
    assert (tmp_path / "sent").read_text().split() == [own, imported]
    assert ((database.path / "last-sent").read_text(), outbox.list_waiting()) == (f"{own}\n", [])


def test_imports_stand_in_the_repository_where_their_logs_belong() -> None:
    files: dict[str, bytes] = {}
    first, second = add_backup(files, 1), add_backup(files, 3)
    between, older = publish(files, 2, 1500), publish(files, 0, 500)
    foreign, forked = publish(files, 5, 100, database="another"), publish(files, 4, 9000, history="restore-1")
    third = publish(files, 3.5, 2500, node="es1/database")
    listed = [each.backup.name for each in connect(files).list_backups().backups]
    assert listed == [older, forked, foreign, first, between, second, third]


def test_expiry_neither_deletes_nor_counts_imports() -> None:
    files: dict[str, bytes] = {}
    names = [add_backup(files, day) for day in range(3)]
    publish(files, -9, 10)
    for day in range(3, 9):
        publish(files, day, 9000 + day)
    assert expiry.expire(connect(files), 1) == expiry.Outcome(names[:1], copies=1)
    assert list_broken_backups(files) == []


def test_an_import_that_only_the_repository_has_is_a_change(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    unpack(COPY, tmp_path / "snapshot")
    name = import_copy(tmp_path / "snapshot", tmp_path, check=True)["backup"]
    monkeypatch.setattr(node_upload, "open_stored", lambda *_given: SimpleNamespace(list_names=lambda: [name]))
    request = imported_backup.Request(tmp_path / "snapshot", Store(str(tmp_path), "orders"), "orders", "26.1.0")
    result = imported_backup.run(request._replace(repository="settings"), check=True)
    assert (result["changed"], result["uploaded"]) == (True, False)
