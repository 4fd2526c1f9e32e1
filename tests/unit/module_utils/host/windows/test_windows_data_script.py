# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that reach the scripts for the files of a database, and how their answers are read."""

from __future__ import annotations

import base64

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import data_script
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.data_script import Copy, Ends, Entry


def test_only_a_directory_with_a_reparse_point_is_a_link() -> None:
    ticks = 621355968050000000
    rows = f"32:{ticks}:7:file|1056:{ticks}:7:deduplicated|16:{ticks}::folder|1040:{ticks}::junction"
    assert data_script.parse_entries(base64.b64encode(rows.encode()).decode()) == [
        Entry("file", False, False, 7, 5),
        Entry("deduplicated", False, False, 7, 5),
        Entry("folder", True, False, 0, 5),
        Entry("junction", True, True, 0, 5),
    ]


def test_a_name_cannot_lead_to_another_file() -> None:
    for name in ("", ".", "..", "a\\b", "a/b", "c:a", "a|writer.chk"):
        with pytest.raises(HostError, match="expected the name of a file"):
            data_script.remove_files("d:\\db", ["a", name])
        with pytest.raises(HostError, match="expected the name of a file"):
            data_script.copy_files("d:\\db", "d:\\to", [Copy(name, 1)])
    with pytest.raises(HostError, match="expected the name of a file"):
        data_script.parse_entries(base64.b64encode(b"16:0::..").decode())


def test_ends_and_copies_are_read_row_by_row() -> None:
    assert data_script.parse_ends("9:YQ==:eg==:file|") == {"file": Ends(9, b"a", b"z")}
    assert data_script.parse_copied("3:2:1|6:5:4|") == [[3, 2, 1], [6, 5, 4]]


def test_names_are_split_into_full_batches_in_their_order() -> None:
    too_long, long = "x" * (data_script.ROOM + 1), "x" * (data_script.ROOM - 2)
    assert list(data_script.split_names([too_long, long, "b", "a"])) == [[too_long], [long, "b"], ["a"]]
    assert list(data_script.split_names([])) == []
