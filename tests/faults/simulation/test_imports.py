# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports copies that were taken in a random file order while the node wrote and scavenged."""

from __future__ import annotations

import collections
import random
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from tests.doubles.imports import import_copy
from tests.doubles.live_copies import LiveNode
from tests.faults.simulation import reader
from tests.faults.simulation.node import OLD, RECENT, Release

SEEDS = 40


def copy_and_import(root: Path, release: Release, seed: int, *, scavenges: bool) -> str:
    """Check that a copy is refused, or gives the database as it once was. Return what has happened."""
    rng = random.Random(seed)
    live = LiveNode(root, release, rng)
    for _write in range(rng.randrange(5, 25)):
        live.write()
    written_before = live.node.data.records[-1].position
    live.copy_while_working(root / "copy", scavenges=scavenges)
    try:
        result = import_copy(root / "copy", root / "backups")
    except ServiceError as error:
        refusal = str(error)
    else:
        refusal = ""
    if refusal:
        assert "chunk-" in refusal
        assert scavenges or "later chunks exist" in refusal
        assert not list(root.glob("backups/orders/*"))
        return "refused"
    found = reader.read_database(f"{result.directory}/db")
    written = [it for _at, it in sorted(live.cluster.ledger.current.index_records().items()) if it.position < found.end]
    assert written[-1].kind == reader.EPOCH or written[-1].flags & reader.ENDS
    assert reader.read_checkpoint(f"{result.directory}/db", "epoch") == found.epochs[-1].position
    assert set(found.records) <= set(written)
    if not scavenges:
        assert found.records == written
    # A scavenge can rename the newest chunks before they are copied. The import must then say what is missing.
    assert found.end > written_before or (scavenges and result.cut)
    is_exact = reader.read_streams(found.records) == reader.read_streams(written)
    assert is_exact or (not release.is_recent and "has no scavenge point" in result.warnings[0])
    return "scavenged" if len(found.records) < len(written) else "cut" if result.cut else "whole"


@pytest.mark.parametrize("release", [RECENT, OLD], ids=lambda release: release.version)
@pytest.mark.parametrize("scavenges", [False, True])
def test_a_copy_in_any_order_is_refused_or_a_state_of_the_database(
    tmp_path: Path, release: Release, scavenges: bool
) -> None:
    outcomes: collections.Counter[str] = collections.Counter()
    for seed in range(SEEDS):
        print(f"seed {seed}")  # shown if it fails
        outcomes[copy_and_import(tmp_path / str(seed), release, seed, scavenges=scavenges)] += 1
    assert {"cut", "whole", *(["scavenged", "refused"] if scavenges else [])} <= outcomes.keys()
    assert outcomes["refused"] < SEEDS * (0.7 if scavenges else 0.2)
