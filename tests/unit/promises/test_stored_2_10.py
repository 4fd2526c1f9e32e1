# SPDX-License-Identifier: GPL-3.0-or-later
"""What release 2.10.0 has left of imports, of a killed verification, and of adopt."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from ansible.inventory.helpers import get_group_vars
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, gate
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    node_copy,
    store,
    trial_start,
)

STORED = Path(__file__).with_name("stored") / "2.10.0"


@pytest.fixture
def imports(tmp_path: Path) -> list[Path]:
    """Two imports of one log. The data directory beside them has the copy on which the later one was being tried."""
    subprocess.run(["/bin/tar", "-xf", STORED / "shared-imports/files.tar.xz", "-C", tmp_path], check=True)
    return sorted(tmp_path.glob("backups/orders/*-import-*"))


@pytest.mark.parametrize("removed", [0, 1])
def test_an_import_outlives_the_one_with_which_it_shares_chunks(imports: list[Path], removed: int) -> None:
    assert os.path.samefile(*(each / "db/chunk-000000.000000" for each in imports))
    assert [each["position"] for each in catalog.describe(store.Store.around(imports[0]))] == [29378, 37570]
    gate.remove_backup(imports.pop(removed))
    assert node_copy.require_sound(backup_manifest.load(imports[0])) == []


def test_the_next_verification_clears_the_copy_of_a_killed_one(
    imports: list[Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(trial_start, "_find_access_fault", lambda *_of: trial_start._AccessFault("only for root", ""))
    data, backup = tmp_path / "data", backup_manifest.load(imports[1])
    assert os.listdir(data) == [".proof"]
    with trial_start.open_scratch(imports[1].parent, backup, str(data), (os.getuid(), os.getgid())):
        assert os.listdir(data) == []


def test_an_adopted_child_group_keeps_the_layout_that_was_made_by_hand() -> None:
    hosts = InventoryManager(DataLoader(), [str(STORED / "by-hand/adopted.yml")]).get_hosts("eventstore")
    made = plan({host.name: {**get_group_vars(host.get_groups()), **host.get_vars()} for host in hosts})
    assert (made["problems"], made["cluster_name"]) == ([], "orders")
    first, manager = made["hosts"]["node1"], made["hosts"]["node2"]["manager"]
    assert (first["is_manual"], first["software"]["home"]) == (True, r"D:\Program Files\Event Store")
    assert (manager["config"], manager["watchdog"]["path"]) == (r"c:\my files\manager.yml", r"D:\ES\NODES.TXT")
    arguments = ["--ext-tcp-port=1113", "--discover-via-dns=False", "--ext-ip=192.0.2.12"]
    assert manager["watchdog"]["nodes"] == [["--config", r"D:\es\node\config.conf", *arguments]]
