# SPDX-License-Identifier: GPL-3.0-or-later
"""Which copy a comparison blames, given the digests. A repair replaces that copy."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.chunk_files import UNKNOWN, Chunk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.differences import Comparison, Node
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.structure import IndexFile, Survey
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.tail import Tail
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import EpochStart, Lineage
from tests.doubles.database import TABLE

NAME, FAULT = "chunk-000000.000000", Finding("chunk-000000.000000", Kind.WRONG_CHECKSUM)
GOOD = Chunk(NAME, 0, 0, chunk_size=1000, used=900, md5="good", digest=1)
CHANGED = GOOD._replace(md5="new", digest=2)
CORRUPT = GOOD._replace(fault=FAULT, digest=2)
ACTIVE = GOOD._replace(used=UNKNOWN, digest=UNKNOWN)
SCAVENGED = GOOD._replace(is_scavenged=True)
FILTER = IndexFile(f"{TABLE}.bloomfilter", md5="table", digest=1)


def make_node(name: str, *files: Chunk | IndexFile, end: int = 1000) -> Node:
    chunks = [file for file in files if isinstance(file, Chunk)]
    found = Survey(
        Path(), Path(), chunks, None, Tail(end, end, {}), [file for file in files if isinstance(file, IndexFile)]
    )
    return Node(name, found, Lineage(end, (EpochStart(0, "first"),)), samples={f"{NAME}:-1": 0})


def judge(nodes: list[Node]) -> list[str]:
    """Return the kind of each node's finding, which must not depend on the order of the nodes."""
    verdicts = []
    for comparison in (Comparison(nodes), Comparison(nodes[::-1])):
        faults = map(comparison.find_faults, nodes)
        verdicts.append(["".join(finding.kind.value for finding in own.values()) for own in faults])
    assert verdicts[0] == verdicts[1]
    return verdicts[0]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ([GOOD, GOOD, CHANGED], ["", "", "different"]),
        ([GOOD, CHANGED], ["undecided"] * 2),
        ([GOOD, CHANGED._replace(used=800)], ["undecided"] * 2),
        ([GOOD, GOOD, CHANGED, CHANGED._replace(digest=3)], ["", "", "different", "different"]),
        ([GOOD, CHANGED, CHANGED, CORRUPT], ["", "replicated", "replicated", ""]),
        ([GOOD, CHANGED, CORRUPT._replace(digest=1)], ["undecided", "undecided", ""]),
        ([GOOD, CHANGED._replace(is_encrypted=True)], ["", ""]),
        ([SCAVENGED, CHANGED], ["", ""]),
        ([SCAVENGED, SCAVENGED._replace(digest=2)], ["undecided"] * 2),
        ([SCAVENGED, SCAVENGED._replace(digest=2, used=800)], ["", ""]),
        ([GOOD, ACTIVE], ["", ""]),
        ([FILTER, FILTER, FILTER._replace(digest=2)], ["", "", "different"]),
        ([FILTER, FILTER._replace(digest=2, fault=FAULT)], ["", ""]),
        ([FILTER, FILTER._replace(digest=2, bits=1)], ["", ""]),
        ([FILTER, FILTER._replace(digest=UNKNOWN)], ["", ""]),
    ],
)
def test_a_copy_is_blamed_if_one_as_credible_must_equal_it_and_does_not(
    files: list[Chunk | IndexFile], expected: list[str]
) -> None:
    assert judge([make_node(name, file) for name, file in zip("abcd", files)]) == expected


def test_an_earlier_report_breaks_a_tie_and_an_earlier_repair_outweighs_a_majority() -> None:
    nodes = [make_node("a", GOOD), make_node("b", CHANGED), make_node("c", CHANGED)]
    nodes[1].blamed = [NAME]
    assert judge(nodes[:2]) == ["", "different"]
    assert judge(nodes) == ["different", "", ""]
    nodes[0].repaired = [(0, CHANGED.digest)]
    assert judge(nodes) == ["", "replicated", "replicated"]


@pytest.mark.parametrize(
    ("other", "end", "lengths"),
    [
        (GOOD, 1000, []),
        (CHANGED, 1000, [-1]),
        (CHANGED, 500, [500]),
        (CHANGED, 0, []),
        (ACTIVE, 950, [900]),
        (ACTIVE, 1000, [900]),
        (ACTIVE._replace(name="chunk-000000.000001"), 500, []),
    ],
)
def test_only_the_records_that_both_nodes_must_have_are_sampled(other: Chunk, end: int, lengths: list[int]) -> None:
    nodes = [make_node("a", GOOD), make_node("b", other, end=end)]
    judge(nodes)
    assert nodes[0].wanted == {f"{NAME}:{length}" for length in lengths}


@pytest.mark.parametrize(
    ("own", "others", "expected"),
    [
        (FILTER, [[FILTER._replace(bits=1)]], True),
        (FILTER, [[FILTER._replace(bits=1), FILTER]], False),
        (FILTER, [[FILTER, FILTER._replace(bits=1)]], False),
        (FILTER, [[FILTER._replace(md5="merged")]], False),
        (FILTER, [], False),
        (FILTER._replace(name=FILTER.name.replace("-4", "-5")), [[]], True),
        (FILTER._replace(fault=FAULT), [[FILTER._replace(bits=1)]], False),
        (FILTER._replace(name=TABLE), [[FILTER]], False),
    ],
)
def test_a_reported_filter_is_cleared_only_if_the_other_nodes_explain_it(
    own: IndexFile, others: list[list[IndexFile]], expected: bool
) -> None:
    node = make_node("a", own)
    comparison = Comparison([node, *(make_node("b", *files) for files in others)])
    assert comparison.may_differ(node, own.key) is expected
    assert not comparison.may_differ(node, NAME)


SECOND_CHUNK = GOOD._replace(name="chunk-000001.000000", first=1, last=1)


@pytest.mark.parametrize(
    ("nodes", "said"),
    [
        ([make_node("a", GOOD)], "no other node was read"),
        ([make_node("a", GOOD), make_node("b", GOOD), make_node("c", end=0)], ""),
        ([make_node("a", GOOD), make_node("b", end=0), make_node("c", GOOD)], ""),
        ([make_node("a", GOOD), make_node("b"), make_node("c", end=0)], f"{NAME} (no other node"),
        ([make_node("a", *[GOOD] * 3), make_node("b")], f"{NAME} (no other node"),
        ([make_node("a", *[GOOD] * 4), make_node("b")], "and 1 more"),
        ([make_node("a", GOOD, SECOND_CHUNK, end=2000), make_node("b", GOOD)], "from position 1000 on"),
        ([make_node("a", FILTER), make_node("b")], "1 of 1 Bloom filters"),
        ([make_node("a", CHANGED), make_node("b", CHANGED), make_node("c", CORRUPT)], "the corrupt copy on c"),
        ([make_node("a", CHANGED), make_node("b", GOOD), make_node("c", CORRUPT)], ""),
        ([make_node("a", CORRUPT), make_node("b", CORRUPT._replace(md5="new"))], ""),
    ],
)
def test_what_could_not_be_compared_or_decided_is_said(nodes: list[Node], said: str) -> None:
    limits = list(Comparison(nodes[::-1]).list_limits(nodes[0]))
    assert [said in limit for limit in limits] == ([True] if said else [])


def test_the_compared_bytes_are_reported() -> None:
    node = make_node("a", GOOD)
    assert "900 " in Comparison([node, make_node("b", GOOD)]).describe_extent(node)
