# SPDX-License-Identifier: GPL-3.0-or-later
"""Known corruption is not forgotten when the files get new inodes, as in the exchange of a disk."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import Verification
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.verification import summarize_stored
from tests.doubles import corruption, logs
from tests.doubles.corruption import CHUNK
from tests.doubles.database import make_fault


@pytest.fixture
def db(tmp_path: Path) -> Path:
    """A verified node with a corrupt chunk."""
    db = Path(shutil.copytree(logs.unpack("26.1.0-healthy") / "node1", tmp_path / "data"))
    corruption.flip(db / CHUNK, 5000)
    Verification(db).run()
    return db


def copy_in_place(directory: Path, option: str = "-a") -> None:
    old = directory.rename(directory.with_name("old"))
    subprocess.run(["/bin/cp", option, str(old), str(directory)], check=True)


def replace_chunk(db: Path) -> None:
    Path(shutil.copy(logs.unpack("26.1.0-healthy") / "node1" / CHUNK, db / "new")).replace(db / CHUNK)


def show_status(db: Path) -> str:
    return summarize_stored({"es1": last_verification.describe(db)}, is_scheduled=True)[0].value


@pytest.mark.parametrize("option", ["-a", "-r"])
def test_a_copy_has_the_findings_until_it_is_verified(db: Path, option: str) -> None:
    copy_in_place(db, option)
    assert show_status(db).endswith("corruption on es1")
    assert last_verification.list_corrupt_files(db, db / "index")[CHUNK].inode == (db / CHUNK).stat().st_ino
    replace_chunk(db)
    assert Verification(db).run() == {}
    assert show_status(db).endswith("intact")


def test_a_difference_from_other_nodes_outlasts_a_copy_and_a_local_run(db: Path) -> None:
    corruption.renew_checksum(db / CHUNK)
    last_verification.write(
        db,
        last_verification.Record(1, {CHUNK: make_fault(db, db, CHUNK, "differs", is_difference=True)}),
    )
    copy_in_place(db)
    assert list(Verification(db).run()) == list(last_verification.read_faults(db)) == [CHUNK]


def test_a_copy_with_the_result_of_an_earlier_release_is_not_verified(db: Path) -> None:
    stored = json.loads((db / "last-verification").read_text())
    del stored["writer_inode"]
    (db / "last-verification").write_text(json.dumps(stored))
    assert show_status(db).endswith("corruption on es1")
    copy_in_place(db)
    assert show_status(db) == "never"


def test_a_file_that_was_replaced_by_hand_is_not_verified(db: Path) -> None:
    replace_chunk(db)
    assert show_status(db) == "never"


def test_a_move_does_not_revive_the_finding_of_a_replaced_file(db: Path) -> None:
    replace_chunk(db)
    moved = Path(shutil.copytree(db, db.with_name("moved")))
    last_verification.move(db, moved, moved / "index")
    assert last_verification.read_faults(moved) == {}
