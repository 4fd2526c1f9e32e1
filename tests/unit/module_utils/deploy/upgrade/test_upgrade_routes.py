# SPDX-License-Identifier: GPL-3.0-or-later
"""The way from version to version against the vendor's documents, written out here once more as a table."""

from __future__ import annotations

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import UpgradeError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import Version
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.matrix import (
    CROSSINGS,
    EDGES,
    MASTER_LAST,
    ROLLING,
    STOP_ALL,
    WAYPOINTS,
    find_edge,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.routes import (
    find_oldest_version,
    plan_route,
)
from tests.support.unknown_version import NEXT

STATED = False
INFERRED = True

CELLS = [
    ("3.9.0", "3.9.4", ROLLING, STATED),
    ("3.9.3", "3.9.4", ROLLING, STATED),
    ("3.0.0", "3.9.4", ROLLING, INFERRED),
    ("3.8.1", "3.9.4", ROLLING, INFERRED),
    ("3.9.4", "4.0.0", ROLLING, STATED),
    ("3.9.4", "4.0.3", ROLLING, STATED),
    ("3.0.0", "4.0.0", STOP_ALL, STATED),
    ("3.4.0", "4.0.3", STOP_ALL, STATED),
    ("3.9.3", "4.0.3-hotfix1", STOP_ALL, STATED),
    ("4.0.0", "4.0.3", ROLLING, INFERRED),
    ("4.0.3", "4.1.0", ROLLING, INFERRED),
    ("4.0.3", "4.1.2", ROLLING, INFERRED),
    ("4.0.3", "4.1.3", MASTER_LAST, STATED),
    ("4.1.0", "4.1.1-hotfix1", ROLLING, INFERRED),
    ("4.1.1", "4.1.3", MASTER_LAST, STATED),
    ("4.1.3", "4.1.4", MASTER_LAST, STATED),
    ("4.1.1-hotfix1", "5.0.0", MASTER_LAST, STATED),
    ("4.1.1-hotfix1", "5.0.1", MASTER_LAST, STATED),
    ("4.1.1-hotfix1", "5.0.6", MASTER_LAST, STATED),
    ("4.1.1-hotfix1", "5.0.7", MASTER_LAST, INFERRED),
    ("4.1.4", "5.0.2", MASTER_LAST, INFERRED),
    ("4.1.2", "5.0.11", MASTER_LAST, INFERRED),
    ("5.0.0", "5.0.1", MASTER_LAST, STATED),
    ("5.0.5", "5.0.6", MASTER_LAST, STATED),
    ("5.0.6", "5.0.11", MASTER_LAST, INFERRED),
    ("5.0.0", "20.6.0", STOP_ALL, STATED),
    ("5.0.11", "20.10.6", STOP_ALL, STATED),
    *((start, "22.10.5", MASTER_LAST, STATED) for start in ("20.10.6", "21.10.11", "22.6.0", "22.10.1")),
    *((start, "23.10.6", MASTER_LAST, STATED) for start in ("21.10.11", "22.10.5", "23.6.0")),
    *((start, "24.10.4", MASTER_LAST, STATED) for start in ("21.10.11", "22.10.5", "23.10.6", "24.2.0", "24.6.0")),
    *((start, "25.0.0", MASTER_LAST, STATED) for start in ("22.10.5", "23.10.6", "24.10.4")),
    *((start, "25.1.4", MASTER_LAST, STATED) for start in ("22.10.5", "23.10.6", "24.10.4", "25.0.0")),
    *((start, "26.0.2", MASTER_LAST, STATED) for start in ("22.10.5", "23.10.6", "24.10.4", "25.0.0", "25.1.4")),
    *((start, "26.1.0", MASTER_LAST, STATED) for start in ("22.10.5", "23.10.6", "24.10.4", "25.0.0", "25.1.4")),
    ("20.10.6", "21.10.11", MASTER_LAST, STATED),
    ("26.0.3", "26.1.0", MASTER_LAST, INFERRED),
    ("26.1.0", "26.2.0", MASTER_LAST, INFERRED),
    ("26.0.3", f"{NEXT}.0.1", MASTER_LAST, INFERRED),
    *(
        (f"{name}.0", f"{name}.1", MASTER_LAST, INFERRED)
        for name in ("20.6", "20.10", "23.10", "24.10", "26.1", "26.2")
    ),
]

# In no guide, but seen on real servers: acknowledged writes that were looked up on every node afterwards.
ONLY_MEASURED = [("5.0.11", "22.10.5", STOP_ALL, 6615), ("20.10.6", "23.10.6", MASTER_LAST, 6480)]
MEASURED = [
    ("5.0.11", "20.10.6", 6615),
    ("20.10.6", "22.10.5", 9571),
    ("22.10.5", "23.10.6", 5557),
    ("22.10.5", "24.10.4", 3266),
    ("22.10.5", "26.1.0", 2718),
    ("23.10.6", "24.10.4", 10973),
    ("24.10.4", "26.1.0", 6460),
]

NO_CELL = [
    ("3.4.0", "3.9.3"),
    ("3.4.0", "4.1.0"),
    ("3.9.4", "4.1.0"),
    ("4.0.3", "4.0.3"),
    ("4.0.3", "4.0.0"),
    ("4.0.3", "5.0.0"),
    ("4.1.0", "5.0.0"),
    ("4.1.1", "5.0.11"),
    ("4.1.3", "5.0.1"),
    ("4.1.4", "5.0.0"),
    ("4.1.4", "20.10.6"),
    ("5.0.11", "5.0.12"),
    ("5.0.11", "21.10.11"),
    ("20.6.1", "20.10.6"),
    ("5.0.11", "23.10.6"),
    ("20.10.6", "24.10.4"),
    ("20.10.6", "25.0.0"),
    ("22.6.0", "23.10.6"),
    ("21.10.11", "25.0.0"),
    ("25.1.4", "26.2.0"),
]


@pytest.mark.parametrize(("start", "end", "mode", "inferred"), CELLS)
def test_cell(start, end, mode, inferred):
    found = find_edge(Version.parse(start), Version.parse(end))
    assert (found.mode, bool(found.inferred)) == (mode, inferred)


@pytest.mark.parametrize(("start", "end"), NO_CELL)
def test_no_cell(start, end):
    assert find_edge(Version.parse(start), Version.parse(end)) is None


def test_the_table_above_has_every_edge():
    used = {id(find_edge(Version.parse(start), Version.parse(end))) for start, end, *_rest in CELLS + ONLY_MEASURED}
    patches = [known for known in EDGES if known.starts == known.ends and not known.sources]
    assert [known for known in EDGES if id(known) not in used and known not in patches] == []


@pytest.mark.parametrize("known", EDGES)
def test_an_edge_has_a_source_or_says_what_speaks_for_it(known):
    assert known.sources or known.inferred or known.measured


@pytest.mark.parametrize(("start", "end", "writes"), MEASURED)
def test_what_was_measured_of_a_documented_hop(start, end, writes):
    found = find_edge(Version.parse(start), Version.parse(end))
    assert found.measured.startswith(f"{start} -> {end} on three real nodes: {writes} ack")
    assert found.sources
    assert not found.is_only_measured


@pytest.mark.parametrize(("start", "end", "mode", "writes"), ONLY_MEASURED)
def test_what_no_guide_has_but_was_measured_is_the_way_only_where_it_is_asked_for(start, end, mode, writes):
    found = find_edge(Version.parse(start), Version.parse(end))
    assert (found.mode, found.is_only_measured, f" {writes} " in found.measured) == (mode, True, True)
    route = plan_route({"node1": start}, end)
    assert [str(hop.end) for hop in route.alternative] == [end]
    assert len(route.hops) == 2
    assert not any(hop.edge.is_only_measured for hop in route.hops)


@pytest.mark.parametrize("crossing", CROSSINGS)
def test_what_cannot_be_undone_says_what_going_back_costs(crossing):
    assert bool(crossing.one_way) == bool(crossing.going_back)
    assert crossing.source
    assert crossing.before or crossing.one_way or crossing.note


def hops(running, target):
    running = {"node1": running} if isinstance(running, str) else running
    return [(str(hop.start), str(hop.end), hop.edge.mode) for hop in plan_route(running, target).hops]


PATHS = [
    ("3.4.0.0", "3.9.4", [("3.4.0", "3.9.4", ROLLING)]),
    ("3.4.0", "4.0.3", [("3.4.0", "3.9.4", ROLLING), ("3.9.4", "4.0.3", ROLLING)]),
    (
        "3.4.0",
        "5.0.11",
        [
            ("3.4.0", "3.9.4", ROLLING),
            ("3.9.4", "4.0.3", ROLLING),
            ("4.0.3", "4.1.4", MASTER_LAST),
            ("4.1.4", "5.0.11", MASTER_LAST),
        ],
    ),
    ("4.1.0", "5.0.0", [("4.1.0", "4.1.1-hotfix1", ROLLING), ("4.1.1-hotfix1", "5.0.0", MASTER_LAST)]),
    ("4.1.1.0", "5.0.11", [("4.1.1", "4.1.4", MASTER_LAST), ("4.1.4", "5.0.11", MASTER_LAST)]),
    ("5.0.9", "20.10.6", [("5.0.9", "20.10.6", STOP_ALL)]),
    (
        "4.1.4",
        "21.10.11",
        [
            ("4.1.4", "5.0.11", MASTER_LAST),
            ("5.0.11", "20.10.6", STOP_ALL),
            ("20.10.6", "21.10.11", MASTER_LAST),
        ],
    ),
    ("20.10.6", "26.0.0", [("20.10.6", "22.10.5", MASTER_LAST), ("22.10.5", "26.0.0", MASTER_LAST)]),
    # Of ways that are equal otherwise the one over the newest long-term release.
    ("21.10.11", "26.0.0", [("21.10.11", "23.10.8", MASTER_LAST), ("23.10.8", "26.0.0", MASTER_LAST)]),
    ("22.10.5", "26.1.0", [("22.10.5", "26.1.0", MASTER_LAST)]),
    (
        "5.0.11",
        "26.1.0",
        [("5.0.11", "20.10.6", STOP_ALL), ("20.10.6", "22.10.5", MASTER_LAST), ("22.10.5", "26.1.0", MASTER_LAST)],
    ),
    ("5.0.11", "5.0.11", []),
    # An interrupted roll is finished first.
    (
        {"node1": "3.4.0", "node2": "3.9.4"},
        "4.0.0",
        [("3.4.0", "3.9.4", ROLLING), ("3.9.4", "4.0.0", ROLLING)],
    ),
    ({"node1": "5.0.11", "node2": "5.0.9"}, "5.0.11", [("5.0.9", "5.0.11", MASTER_LAST)]),
]


@pytest.mark.parametrize(("running", "target", "expected"), PATHS)
def test_path(running, target, expected):
    assert hops(running, target) == expected


def test_a_later_series_than_any_known_one_has_to_be_accepted():
    first, last = plan_route({"node1": "22.10.5"}, f"{NEXT}.0.0").hops
    assert (str(first.end), str(last.end)) == ("26.0.4", f"{NEXT}.0.0")
    assert ["Read the vendor's upgrade guide" in crossing.before for crossing in last.crossings] == [False, True]


def test_a_series_that_is_not_known_yet_rolls_to_its_own_patch_releases_only():
    (hop,) = plan_route({"node1": f"{NEXT}.0.0"}, f"{NEXT}.0.1").hops
    assert (hop.edge.mode, hop.crossings) == (MASTER_LAST, ())
    assert plan_route({"node1": f"{NEXT}.0.0", "node2": f"{NEXT}.0.1"}, f"{NEXT}.0.1").interrupted
    with pytest.raises(UpgradeError, match="there is no documented upgrade"):
        plan_route({"node1": f"{NEXT}.0.0"}, f"{NEXT}.1.0")


def test_rolling_comes_first_and_the_full_stop_is_named_beside_it():
    plan = plan_route({"node1": "3.4.0"}, "4.0.3")
    assert [hop.edge.mode for hop in plan.hops] == [ROLLING, ROLLING]
    assert [(str(hop.end), hop.edge.mode) for hop in plan.alternative] == [("4.0.3", STOP_ALL)]
    assert plan_route({"node1": "3.9.4"}, "4.0.3").alternative == ()


def test_an_interrupted_roll_changes_only_the_nodes_that_are_left():
    plan = plan_route({"node1": "3.9.4", "node2": "3.4.0", "node3": "3.4.0"}, "4.0.3")
    assert plan.interrupted
    assert [hop.nodes for hop in plan.hops] == [("node2", "node3"), ("node1", "node2", "node3")]


REFUSED = [
    ("3.4.0", "nonsense", r"upgrade_to: expected a release such as 5\.0\.11"),
    ("3.4.0", "", r"upgrade_to: .* got ''"),
    ("3.4.0", "5.0", "Write all three numbers"),
    ("3.4.0", "5.0.0-rc1", "release candidates"),
    ("3.4.0", "v5.0.11", "expected a release"),
    ("3.4.0", "5.0.11\n", "expected a release"),
    ("unknown", "5.0.11", "node1: expected a release"),
    ("3.4.0", "3.3.0", r"3\.3\.0 would be a downgrade.*node1 3\.4\.0"),
    ("5.0.11", "4.0.3", r"downgrade.*4\.1\.0.*restore the backup of its index.*5\.0\.0.*full rebuild of the index"),
    ("4.1.1-hotfix1", "4.1.1", "downgrade"),
    ("3.4.0", "3.9.3", r"path to 3\.9\.3; the newest known release of 3\.9 is 3\.9\.4"),
    ("3.4.0", "5.0.12", r"path to 5\.0\.12; the newest known release of 5\.0 is 5\.0\.11"),
    ("3.4.0", "6.0.0", r"path to 6\.0\.0"),
    ("2.0.1", "5.0.11", r"from 2\.0\.1 to 5\.0\.11; no upgrade from it is documented"),
    ("4.1.4", "5.0.1", r"from 4\.1\.4 to 5\.0\.1; documented upgrades from it lead to 5\.0\.11"),
    ("20.6.1", "20.10.6", r"from 20\.6\.1 to 20\.10\.6; no upgrade from it is documented"),
    (
        {"node1": "3.4.0", "node2": "4.0.3"},
        "5.0.11",
        "cannot form one cluster.*stop -e eventstore_version=3.4.0 --limit node1",
    ),
    ({"node1": "3.4.0", "node2": "3.5.0"}, "5.0.11", "The vendor does not document this combination"),
    ({"node1": "3.4.0", "node2": "3.9.4", "node3": "4.0.3"}, "5.0.11", "3 versions run at the same time"),
    ({"node1": "3.4.0", "node2": "3.9.4"}, "3.4.0", r"downgrade.*node2 3\.9\.4"),
    ({}, "5.0.11", "no node"),
]


def test_a_full_stop_that_was_interrupted_is_finished_while_the_nodes_that_are_left_are_down():
    nodes = {"node1": "4.0.3", "node2": "3.4.0", "node3": "3.4.0"}
    way = plan_route(nodes, "4.0.3", down=["node2", "node3"])
    (hop,) = way.hops
    assert (hop.stops_all, hop.nodes, way.interrupted) == (True, ("node2", "node3"), True)
    for running in (["node2"], ["node1", "node3"], []):
        with pytest.raises(UpgradeError, match="cannot form one cluster"):
            plan_route(nodes, "4.0.3", down=running)


@pytest.mark.parametrize(("running", "target", "message"), REFUSED)
def test_refused(running, target, message):
    with pytest.raises(UpgradeError, match=message):
        hops(running, target)


@pytest.mark.parametrize(
    ("running", "target", "stop_projections"),
    [
        ("4.1.2", "4.1.3", True),
        ("4.0.3", "4.1.4", True),
        ("4.1.3", "4.1.4", False),
        ("4.0.3", "4.1.2", False),
        ("4.1.1-hotfix1", "5.0.0", False),
        ("4.1.1-hotfix1", "5.0.1", True),
        ("4.1.4", "5.0.11", True),
        ("5.0.0", "5.0.1", True),
        ("5.0.1", "5.0.2", False),
    ],
)
def test_projections_are_stopped_before_4_1_3_and_5_0_1_are_passed(running, target, stop_projections):
    (hop,) = plan_route({"node1": running}, target).hops
    assert any(crossing.stops_projections for crossing in hop.crossings) == stop_projections


@pytest.mark.parametrize(
    ("running", "target", "doors"),
    [
        ("3.4.0", "3.9.4", ["3.9.4"]),
        ("3.9.4", "4.0.3", ["4.0.0"]),
        ("4.0.3", "4.1.4", ["4.1.0"]),
        ("4.1.4", "5.0.11", ["5.0.0"]),
        ("5.0.10", "5.0.11", []),
        ("5.0.11", "20.10.6", ["20.6.0"]),
        ("20.10.6", "22.10.5", []),
        ("22.10.5", "23.10.6", []),
        ("23.10.6", "24.10.4", ["24.10.0"]),
        ("23.10.8", "24.10.4", []),  # reads the new checkpoints
        ("24.10.4", "26.1.0", ["25.1.0"]),
        ("26.0.3", "26.1.0", []),
    ],
)
def test_what_cannot_be_undone(running, target, doors):
    (hop,) = plan_route({"node1": running}, target).hops
    assert [str(crossing.reached.first) for crossing in hop.crossings if crossing.one_way] == doors


@pytest.mark.parametrize(
    ("start", "end", "is_lost"),
    [
        ("22.10.5", "23.10.6", False),
        ("22.10.5", "24.10.4", True),
        ("23.10.6", "24.10.4", True),
        ("23.10.7", "26.1.0", True),
        ("23.10.8", "24.10.4", False),
        ("24.10.4", "26.1.0", False),  # measured: a persistent subscription went on at its last checkpoint
        ("4.0.3", "4.1.4", False),  # an index can be rebuilt
    ],
)
def test_what_a_failed_machine_would_lose_on_its_way_back(start, end, is_lost):
    assert ("begin at event 0 again" in server_traits.describe_rollback_loss(start, end)) == is_lost


def test_a_full_stop_to_4_0_passes_both_doors():
    (hop,) = plan_route({"node1": "3.4.0"}, "4.0.3").alternative
    assert [str(crossing.reached.first) for crossing in hop.crossings if crossing.one_way] == ["3.9.4", "4.0.0"]


def test_a_downgrade_over_one_door_tells_that_one():
    with pytest.raises(UpgradeError) as refused:
        plan_route({"node1": "5.0.11", "node2": "4.1.4"}, "4.1.4")
    assert refused.value.problem == (
        "4.1.4 would be a downgrade, which is not supported: node1 5.0.11. Known rollbacks: from 5.0.0 on it writes "
        "version 2 of the file indexmap, which 4.x cannot read; rollback: a full rebuild of the index; the notes "
        "mention a workaround without describing it"
    )


versions = st.sampled_from(
    sorted(
        {
            *WAYPOINTS,
            *(Version.parse(text) for cell in CELLS for text in cell[:2]),
            *(Version.parse(text) for cell in NO_CELL for text in cell),
        }
    )
)


@given(st.dictionaries(st.sampled_from(["node1", "node2", "node3"]), versions, min_size=1), versions)
def test_every_way_is_made_of_edges_goes_up_and_ends_at_the_target(running, target):
    try:
        plan = plan_route({name: str(version) for name, version in running.items()}, str(target))
    except UpgradeError:
        return
    begun, rest = plan.hops[: plan.interrupted], plan.hops[plan.interrupted :]
    for way in (rest, plan.alternative or rest):
        now = dict(running)
        for hop in (*begun, *way):
            assert hop.nodes
            for name in hop.nodes:
                assert now[name] == hop.start < hop.end
                now[name] = hop.end
            assert any(
                hop.start in known.starts and hop.end in known.ends and known.mode == hop.edge.mode for known in EDGES
            )
            assert len(set(now.values())) == 1
        assert set(now.values()) == {target}
    assert sum(hop.stops_all for hop in rest) <= sum(hop.stops_all for hop in plan.alternative or rest)


@given(versions)
def test_a_version_is_read_back_as_it_is_written(version):
    assert Version.parse(str(version)) == version
    assert version.hotfix or Version.parse(f"{version}.0") == version


def test_a_hotfix_comes_after_its_release_and_before_the_next():
    texts = ["4.1.1", "4.1.1-hotfix1", "4.1.1-hotfix2", "4.1.2", "4.1.10"]
    assert sorted(map(Version.parse, reversed(texts))) == list(map(Version.parse, texts))


def test_what_5_0_leaves_open_without_a_user():
    """As measured on 5.0.11, where GET /elections is 404."""
    (note,) = (crossing.note for crossing in CROSSINGS if crossing.note.startswith("Without a user"))
    assert all(
        open_path in note
        for open_path in ("/gossip", "/info", "/ping", "/stats", "/stats/replication", "/stats/tcp", "/web")
    )
    assert "/elections" not in note


def test_a_way_back_over_24_10_names_the_persistent_subscriptions():
    with pytest.raises(UpgradeError, match=r"downgrade.*persistent subscription began at event 0 again"):
        plan_route({"node1": "24.10.4"}, "23.10.6")


def test_the_whole_cluster_is_stopped_for_a_shorter_route_on_request() -> None:
    route = plan_route({"node1": "3.4.0"}, "4.0.3", shortest=True)
    assert ([hop.edge.mode for hop in route.hops], route.alternative) == ([STOP_ALL], ())


def test_the_oldest_version_is_found_by_number() -> None:
    assert find_oldest_version(["20.10.6", "5.0.9", "5.0.11"]) == "5.0.9"


def test_an_inferred_hop_is_not_called_measured() -> None:
    (hop,) = plan_route({"node1": "26.0.3"}, "26.1.0").hops
    assert not hop.edge.is_only_measured


def test_a_refused_downgrade_names_the_changes_after_its_target_up_to_the_newest_node() -> None:
    with pytest.raises(UpgradeError) as refused:
        plan_route({"node1": "4.0.3", "node2": "4.1.0"}, "4.0.0")
    assert "from 4.1.0 on" in refused.value.problem
    assert "from 4.0.0 on" not in refused.value.problem


def test_at_most_one_edge_allows_a_hop() -> None:
    """So the order of the table cannot decide whether the whole cluster is stopped."""
    for one, other in itertools.combinations(EDGES, 2):
        start, end = max(one.starts.first, other.starts.first), max(one.ends.first, other.ends.first)
        assert not all(start in edge.starts and end in edge.ends for edge in (one, other))
