# SPDX-License-Identifier: GPL-3.0-or-later
"""A repository of format 1 stays readable, by the collection and by the script in the manual."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone, settings, storage
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from tests.doubles.backup_repository import PASSPHRASE, needs_rclone
from tests.plays.as_printed import read_blocks
from tests.support.lab_site import ROOT

NAME = "20261201T023000Z-es2-database"
pytestmark = needs_rclone


@pytest.fixture
def stored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    copy = shutil.copytree(Path(__file__).with_name("stored") / "2.5.0-recovery/repository", tmp_path / "stored")
    monkeypatch.chdir(copy)  # the remote of the stored settings
    return copy


def test_the_settings_open_the_repository_and_its_backup_is_complete(stored: Path) -> None:
    loaded = settings.load(str(stored / "repository.json"))
    repository = storage.open_repository(loaded, "orders")
    manifest, copies = repository.load_manifest(NAME), repository.list_copies()
    assert manifest
    assert (loaded.bandwidth, manifest.backup.position, manifest.backup.sequence) == ("20M", 2600, 1)
    assert manifest.backup.database == "0a0a0a0a-0000-4000-8000-000000000001"
    assert manifest.backup.files["db/chunk-000002.000000"][:2] == (1256, 728)
    sizes = {path: copies[each.sha256][0].size for path, each in manifest.objects.items()}
    assert sizes == {path: file.used for path, file in manifest.backup.files.items()}


def test_a_damaged_marker_or_manifest_is_no_wrong_passphrase(stored: Path) -> None:
    for name in ("repository.json.bin", "backups/torn.bin"):
        (stored / "orders" / name).write_bytes((stored / f"orders/backups/{NAME}.bin").read_bytes()[:100])
    listing = storage.open_repository(settings.load(str(stored / "repository.json")), "orders").list_backups()
    assert [each.backup.name for each in listing.backups] == [NAME]
    assert [each.name for each in listing.unreadable] == ["torn"]


def test_the_script_of_the_manual_recovers_the_database_past_a_torn_copy(stored: Path) -> None:
    whole = max((stored / "orders/objects").iterdir(), key=lambda path: path.stat().st_size)
    whole.with_name(f"{whole.name[:64]}.0.bin").write_bytes(whole.read_bytes()[:100])
    (stored / "passphrase.txt").write_text(f"{PASSPHRASE}\n")
    guide = (ROOT / "docs/docsite/rst/storage.rst").read_text()
    configure, recover = read_blocks(guide.partition("with rclone and a shell\n---")[2], "bash")[:2]
    script = f"{configure.replace('store:backups', str(stored))}\n{recover}\nsha256sum --check sha256sums.txt"
    environment = {**os.environ, "RCLONE_CONFIG": os.devnull}
    done = subprocess.run(
        ["/bin/bash", "-c", script, "-", NAME], env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(f"{NAME}\n")


def test_the_history_of_a_restore_from_segments_names_its_log() -> None:
    mark = history_marker.read_mark(str(Path(__file__).parent / "stored/2.5.0-recovery/from-repository"))
    name = LogName.parse(RestoreName.parse(mark.history).backup)
    assert name == ("20261228T090000Z", 399640, "5e1f00c2", "20261228T023000Z-es1-database")


def test_the_stored_proxy_reaches_rclone() -> None:
    loaded = settings.load(str(Path(__file__).with_name("stored") / "2.6.0/proxy/repository.json"))
    assert rclone.Rclone(loaded, "orders").environment["https_proxy"] == "http://proxy.example.com:3128"
