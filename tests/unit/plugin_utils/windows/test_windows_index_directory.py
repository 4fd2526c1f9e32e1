# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of a Windows host is not given an Index in which its start would delete other files."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.index_directory import check_index, list_parts
from tests.unit.plugin_utils.windows.in_memory import MemoryHost


@pytest.mark.parametrize(
    ("index", "junctions", "finding"),
    [
        ("d:\\db\\index", {}, ""),
        ("index", {}, ""),
        ("D:/DB", {}, "is the directory of the data"),
        ("d:\\es", {}, "contains the directory of the logs"),
        ("d:\\mine", {}, "has other files: notes.txt"),
        ("c:\\A", {"c:\\A": "c:\\b", "c:\\b": "D:\\DB"}, "is the directory of the data"),
        ("d:\\a", {"d:\\a": "db"}, "is the directory of the data"),
        ("c:\\a\\index", {"c:\\a": "d:\\es"}, "is the directory of the logs"),
        (
            "c:\\a",
            {"c:\\a": "Volume{1}\\", "d:\\db": "Volume{1}\\", "d:\\es": "Volume{2}\\"},
            "is the directory of the data",
        ),
        ("c:\\a", {"c:\\a": ""}, ""),
        ("c:\\a", {"c:\\a": "c:\\b", "c:\\b": "c:\\a"}, "its links lead in a circle"),
    ],
)
def test_directories_are_compared_by_where_they_lead(index: str, junctions: dict[str, str], finding: str) -> None:
    host = MemoryHost({"d:\\mine\\notes.txt": b"", "d:\\db\\index\\indexmap": b""})
    host.junctions = junctions
    problems = check_index(host, "d:\\db", index, {"relative": "unknown", "d:\\es\\index": "the directory of the logs"})
    assert [finding in problem.text for problem in problems] == ([True] if finding else [])


def test_a_directory_that_cannot_be_listed_is_not_taken_for_empty() -> None:
    host = MemoryHost()
    host.errors["EsFiles", "d:\\index"] = 5
    assert [problem.code for problem in check_index(host, "d:\\db", "d:\\index")] == ["unsafe-index"]


@pytest.mark.parametrize(("db", "index"), [("db", "d:\\index"), ("d:\\db", "index")])
def test_nothing_is_prefetched_with_a_relative_path(db: str, index: str) -> None:
    assert list_parts(db, index) == []
