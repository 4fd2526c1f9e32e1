# SPDX-License-Identifier: GPL-3.0-or-later
"""An encrypted backup replaces a node's data only if the node may have the keys to read it."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import (
    Settings,
    Unknown,
    build_settings,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import keys
from tests.doubles.database import header


def configure(enabled: object = True, path: str = "keys") -> Settings:
    return build_settings("26.1.0", {"EncryptionAtRest": {"Enabled": enabled, "MasterKey:File:KeyPath": path}}, {})


def test_the_chunks_say_which_keys_are_needed(tmp_path: Path) -> None:
    (tmp_path / "db").mkdir()
    for number, key in enumerate((0, 10, 2)):
        content = header(number, number, 1000, encryption=int(key > 0)) + bytes([0, key, 0])
        (tmp_path / f"db/chunk-{number:06}.000000").write_bytes(content)
    backup = Backup("orders", "es1", "26.1.0", "1", path=tmp_path, keys={"2": "a", "3": "b"})
    assert keys.find_needed(backup) == {"2": "a", "10": ""}


def test_absent_keys_are_told_from_unreadable_ones(tmp_path: Path) -> None:
    home = str(tmp_path)
    (tmp_path / "01.old.esdb.master.key").write_text("ab\r\nc\n")
    (tmp_path / "notes").touch()
    assert keys.read_fingerprints(configure(path="."), home) == {"1": "ba7816bf8f01cfea"}
    assert keys.read_fingerprints(configure(path="missing"), home) == {}
    assert keys.read_fingerprints(Settings(()), home) == {}
    assert keys.read_fingerprints(configure(path="notes"), home) is None
    assert keys.read_fingerprints(Settings((Unknown("its file"),)), home) is None


@pytest.mark.parametrize(
    ("settings", "present", "text"),
    [
        (Settings(()), {}, "is not true"),
        (configure("perhaps"), {"1": "a", "2": "b"}, "is not known"),
        (configure(), {"1": "a"}, "and keys has no key 2"),
        (configure(), {"1": "a", "2": "c"}, "another key under the number 2"),
    ],
)
def test_a_node_that_cannot_read_the_backup_is_refused(settings: Settings, present: keys.Keys, text: str) -> None:
    with pytest.raises(ServiceError, match=text):
        keys.require_keys("B", {"1": "a", "2": "b"}, settings, lambda: present)
    assert keys.require_keys("B", {}, settings, lambda: present) == []


@pytest.mark.parametrize(
    ("needed", "present", "warnings"),
    [
        ({"1": "a"}, {"1": "a", "2": "b"}, 0),
        ({"1": "a"}, None, 1),
        ({"1": "a", "2": ""}, {"1": "a", "2": "b"}, 1),
        ({"1": "", "2": "b"}, {"1": "a", "2": "b"}, 1),
    ],
)
def test_keys_that_cannot_be_compared_give_a_warning(
    needed: keys.Keys, present: keys.Keys | None, warnings: int
) -> None:
    assert len(keys.require_keys("B", needed, configure(), lambda: present)) == warnings
