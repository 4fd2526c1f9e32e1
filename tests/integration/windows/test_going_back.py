# SPDX-License-Identifier: GPL-3.0-or-later
"""A node on the stand-in for Windows goes back to an older series, without Ansible."""

from __future__ import annotations

import pathlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from tests.doubles.windows import services
from tests.integration.windows.test_registration import DATA, NEW, OLD, PROGRAMS, UPGRADE, Node


@pytest.fixture
def node(tmp_path: pathlib.Path) -> t.Iterator[Node]:
    made = Node(tmp_path, "127.0.186.41")
    yield made
    services.end_all(made.machine)


def test_going_back_sets_the_secondary_indexes_aside(node: Node) -> None:
    node.bring("started", NEW)
    files = {"kurrent.ddb": b"migrated", "kurrent.ddb.wal": b"last rows", "kurrent.ddb~": b"earlier"}
    for name, content in files.items():
        node.machine.put(f"{DATA}\\{name}", content)
    result = node.bring("restarted", OLD, upgrade={**UPGRADE, "from": NEW, "executable": PROGRAMS[NEW]})
    assert (node.version, "was set aside as kurrent.ddb~~" in result["warnings"][-1]) == (OLD, True)
    found = {path.name: path.read_bytes() for path in node.machine.path(DATA).glob("kurrent.ddb*")}
    assert found.keys() == {"kurrent.ddb~", "kurrent.ddb~~", "kurrent.ddb.wal~~"}
    assert found["kurrent.ddb~"] == b"earlier"


def test_a_way_back_that_fails_gives_the_node_its_file_again(node: Node) -> None:
    node.bring("started", NEW)
    files = {"kurrent.ddb": b"created_at", "kurrent.ddb.wal": b"last rows"}  # as the stand-in leaves it
    for name, content in files.items():
        node.machine.put(f"{DATA}\\{name}", content)
    node.set(fails_in=OLD)
    with pytest.raises(ServiceError, match=f"{NEW} runs again. Fix"):
        node.bring("restarted", OLD, upgrade={**UPGRADE, "from": NEW, "executable": PROGRAMS[NEW]})
    assert {path.name: path.read_bytes() for path in node.machine.path(DATA).glob("kurrent.ddb*")} == files
