# SPDX-License-Identifier: GPL-3.0-or-later
"""What commit 5c1afee06, of release 3.0.0, has stored in formats that have no test file of their own."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import users
from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.database import scavenge_note
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import drill, drill_node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import repository_proof
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import restart_check
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificate_folder
from tests.doubles import logs
from tests.doubles.backup_repository import PASSPHRASE, needs_rclone
from tests.doubles.shared_repository import Bucket, bucket

__all__ = ["bucket"]
STORED = Path(__file__).with_name("stored") / "3.0.0"


def unpack(name: str, directory: Path) -> None:
    subprocess.run(["/bin/tar", "-xf", STORED / name / "files.tar.xz", "-C", directory], check=True)


def test_the_hold_of_a_migration_in_format_1() -> None:
    config = str(STORED / "migration-hold/database.yaml")
    hold = holds.read_hold(config)
    migration = holds.Migration("new", "orders", "orders26", ("192.0.2.11:2113", "192.0.2.12:2113"))
    assert (hold.migration, hold.may_be_released) == (migration, False)
    assert "migrate -e eventstore_inventory_group=new -e stop_cluster=orders`" in boot.find_obstacle(config)


def test_the_note_of_a_stop_beside_the_drop_ins(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "UNITS", STORED / "stop-note")
    monkeypatch.setattr(systemd, "_run", lambda *_command: "")
    note = restart_check.recall(systemd.UnitProvider(Definition("es", "database")).block.with_suffix(".before"))
    assert (note.directory, note.size, note.database.writer) == ("/var/lib/kurrentdb", 3, 4711)


def test_the_login_of_a_restored_database() -> None:
    kept = cluster_secrets.parse((STORED / "own-user/cluster.secrets").read_text())
    assert (kept.user, kept.password) == (users.OWN_USER, "00112233445566778899aabbccddeeff")


def test_the_ca_on_the_controller_names_its_cluster() -> None:
    authority = (STORED / "certificates/ca/ca.crt").read_bytes()
    assert certificate_folder.read_owner(authority, "staging") == "orders"


def test_the_note_of_an_import_beside_that_of_an_earlier_scavenge(tmp_path: Path) -> None:
    db = shutil.copytree(logs.unpack("3.4.0") / "later/db", tmp_path / "db")
    shutil.copy(STORED / "scavenged-import/last-scavenge-chunks", db)
    assert scavenge_note.read_position(Log(db)) == 399890


@needs_rclone
def test_encrypted_segments_are_restored(tmp_path: Path) -> None:
    unpack("encrypted-segments", tmp_path)
    encrypted = Bucket(tmp_path)
    Path(encrypted.settings).write_text(Settings(str(tmp_path / "bucket"), passphrase=PASSPHRASE).to_text())
    assert encrypted.restore_latest() == list("abcdefg")


def test_a_drill_keeps_the_complete_chunk_of_its_copy(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drill_node, "run", lambda *_how: contextlib.nullcontext())
    monkeypatch.setattr(drill_node, "require_served", lambda _node, _sample: False)
    monkeypatch.setattr(drill.confinement, "enter_private_network", contextlib.nullcontext)
    monkeypatch.setattr(drill.confinement, "read_available_memory", lambda: 2**31)
    monkeypatch.setattr(trial_start, "_require_access", lambda _scratch, _owner: None)
    shutil.rmtree(bucket.root)
    unpack("drill-copy", bucket.folder)
    directory, data = bucket.folder / "drill", str(bucket.make_directory())
    chunk = directory / "copy/chunk-000000.000000"
    # An archive rounds the time of a file, which its stamp has to the nanosecond.
    stamps = drill._load_state(directory).stamps
    (written,) = [int(stamp.split()[-1]) for key, stamp in stamps.items() if chunk.name in key]
    os.utime(chunk, ns=(written, written))
    setup = drill.Setup(directory, trial_start.Software(sys.executable, "26.1.0"), data)
    assert "served 0@g" in repository_proof.run(bucket.settings, "orders", data, setup=setup).summarize()
    assert chunk.stat().st_mtime_ns == written
