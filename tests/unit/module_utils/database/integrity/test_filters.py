# SPDX-License-Identifier: GPL-3.0-or-later
"""verify_data and repair agree on which Bloom filters of equal tables must be equal.

The filters are those of real 26.1.0 nodes, of which one missed a scavenge. Their table was shortened to 200 entries.
"""

from __future__ import annotations

import hashlib
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import index_rewind as rewinding
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from tests.doubles import corruption, logs
from tests.doubles.database import make_fault
from tests.unit.module_utils.database.integrity.test_differences import NODES, blamed, verify
from tests.unit.module_utils.recovery.repair.test_repair import Cluster, cluster, no_waits  # noqa: F401  # fixtures

# ruff: noqa: F811  # the imported fixture is an argument

TABLE = "3b155f55-3481-4695-acba-16385959d6d4"
FILTER = f"index/{TABLE}.bloomfilter"
USUAL, MISSED = "two-scavenges", "one-scavenge"


def lay_out(cluster: Cluster, own: str, table: str = TABLE) -> Path:
    """Give all nodes one table, and return the filter of node1."""
    for node, kind in zip(NODES, (own, USUAL, USUAL)):
        index, body = cluster.root / node / "index", f"\n2\n0/0\n2147483647\n0,0,{table}\n".encode()
        shutil.copy(logs.unpack("26.1.0-filters") / "table", index / table)
        shutil.copy(logs.unpack("26.1.0-filters") / f"{kind}.bloomfilter", index / f"{table}.bloomfilter")
        (index / "indexmap").write_bytes(hashlib.md5(body, usedforsecurity=False).hexdigest().upper().encode() + body)
    return cluster.db / f"index/{table}.bloomfilter"


def zero_part(path: Path) -> None:
    content = path.read_bytes()
    path.write_bytes(content[:640] + bytes(4096) + content[640 + 4096 :])


def report(db: Path, name: str) -> None:
    text = "differs from the copy on node2, node3"
    last_verification.write(
        db,
        last_verification.Record(1, {name: make_fault(db, db / "index", name, text, is_difference=True)}),
    )


def test_the_filter_of_a_node_that_missed_a_scavenge_is_intact(cluster: Cluster) -> None:
    lay_out(cluster, MISSED)
    assert cluster.plan().lines == []
    results = verify(cluster.root)
    assert blamed(results) == []
    assert results.list_notes("node1") == ["not compared: 1 of 1 Bloom filters, which differ between healthy nodes"]


def test_filters_with_as_many_bits_are_compared(cluster: Cluster) -> None:
    path = lay_out(cluster, USUAL)
    zero_part(path)
    assert cluster.plan().fixed == [FILTER]
    assert blamed(verify(cluster.root)) == [f"node1/{FILTER}"]
    cluster.repair()
    assert path.read_bytes() == (cluster.root / "node2" / FILTER).read_bytes()


def test_a_blank_filter_is_replaced_by_one_with_other_bits(cluster: Cluster) -> None:
    path = lay_out(cluster, MISSED)
    corruption.blank(path)
    cluster.repair()
    assert path.read_bytes() == (cluster.root / "node2" / FILTER).read_bytes()


def test_a_filter_that_was_reported_replaces_none(cluster: Cluster) -> None:
    path = lay_out(cluster, USUAL)
    corruption.blank(path)
    zero_part(cluster.root / "node2" / FILTER)
    report(cluster.root / "node2", FILTER)
    cluster.peers = ["node2"]
    cluster.repair()
    assert not path.exists()


def test_a_trimmed_table_may_have_the_filter_of_a_longer_one(cluster: Cluster) -> None:
    index = cluster.db / "index"
    rewind = rewinding.plan_rewind(index, rewinding.read_map(index), Log(cluster.db), 588628)
    assert rewind
    assert rewind.trimmed
    corruption.flip(lay_out(cluster, USUAL, rewind.map.tables[-1].name), 64)
    assert cluster.plan().lines == []
    assert blamed(verify(cluster.root)) == []


@pytest.mark.parametrize(("own", "table"), [(MISSED, TABLE), (USUAL, "3b155f55-3481-5695-acba-16385959d6d4")])
def test_the_false_alarm_of_an_earlier_release_is_cleared(cluster: Cluster, own: str, table: str) -> None:
    corruption.flip(lay_out(cluster, own, table), 64)
    report(cluster.db, f"index/{table}.bloomfilter")
    assert blamed(verify(cluster.root)) == []
    assert last_verification.read_faults(cluster.db) == {}


def test_a_difference_stays_when_the_other_nodes_have_merged_their_tables(cluster: Cluster) -> None:
    zero_part(lay_out(cluster, USUAL))
    verify(cluster.root)
    for node in cluster.peers:
        shutil.copy(cluster.original.with_name(node) / "index/indexmap", cluster.root / node / "index")
    assert blamed(verify(cluster.root)) == [f"node1/{FILTER}"]
