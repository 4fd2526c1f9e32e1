# SPDX-License-Identifier: GPL-3.0-or-later
"""The directories of a node, and whether it votes, follow from its options."""

from __future__ import annotations

import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place, make_place


@pytest.mark.parametrize(
    ("version", "text", "differs"),
    [
        ("5.0.11", "ClusterSize: 2", {"votes": True}),
        ("24.10.4", "Insecure: true\nClusterSize: 3", {"votes": True}),
        ("24.10.4", "Insecure: true\nClusterSize: 3\nReadOnlyReplica: true", {}),
        ("5.0.11", "Index: /fast", {"index": "/fast"}),
        ("5.0.11", "MemDb: true", {"in_memory": True}),
    ],
)
def test_the_place_of_a_node(version: str, text: str, differs: dict[str, t.Any]) -> None:
    place = make_place(layers.effective(option_set("database", version), file=f"Db: /db\n{text}\n"), "/a.yaml")
    expected = replace(Place("/a.yaml", "/db", "/db/index", in_memory=False, option="Db", votes=False), **differs)
    assert (place, expected.addresses) == (expected, set())
    assert Endpoint("127.0.0.1", 2113) in place.addresses


def test_the_environment_can_choose_the_directory() -> None:
    place = make_place(layers.effective(option_set("database", "5.0.11"), environment={"EVENTSTORE_DB": "/b"}), "")
    assert (place.db, place.option) == ("/b", "EVENTSTORE_DB")
