# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has printed of its options, read from the lists that real servers have printed."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import whatif
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import find_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import server_start

DUMPS = Path(__file__).parents[1] / "config/whatif"


@pytest.mark.parametrize("version", ["22.10.5", "23.10.6", "24.10.4", "26.1.0"])
def test_the_list_tells_the_version_and_every_option(version: str) -> None:
    effective = whatif.read((DUMPS / f"whatif-{version}.txt").read_text())
    assert effective is not None
    assert effective.options.version == version
    given = {name: each.value for name, each in effective.items() if each.source == "Yaml"}
    if version == "26.1.0":
        assert effective.value("Db") == "/var/lib/kurrentdb"
        assert effective["Insecure"].source == "Command Line"
    else:
        assert given["ClusterSize"] == 3
        assert list(map(str, given["GossipSeed"])) == ["es2.example.net:2113", "es3.example.net:2113"]


def test_the_list_of_an_old_server_does_not_tell_where_one_seed_ends() -> None:
    assert whatif.read((DUMPS / "whatif-5.0.11.txt").read_text()) is None


def _entry(size: int, pid: int) -> str:
    text = (
        (DUMPS / "whatif-24.10.4.txt")
        .read_text()
        .replace("CLUSTER SIZE:                                  3", f"CLUSTER SIZE: {size}")
    )
    return json.dumps({"@t": "2026-12-24T12:00:00Z", "@mt": text, "ProcessId": pid}) + "\n"


def test_the_files_of_the_log_have_the_list_where_the_journal_has_not(tmp_path: Path) -> None:
    folder = tmp_path / "192.168.1.11-2113-cluster-node"
    folder.mkdir()
    own = os.getpid()
    lines = [
        _entry(7, own + 1),
        _entry(5, own),
        '{"@mt": "IS LEADER"}\n',
        _entry(9, own + 1),
        '{"@mt": "MODIFIED OPTIONS:',
    ]
    (folder / "log20261224.json").write_text("".join(lines))
    effective = find_servers.read_printed_options(own, [str(tmp_path)])
    assert effective is not None
    assert effective.value("ClusterSize") == 5
    assert find_servers.read_printed_options(own, [str(tmp_path / "absent")]) is None


def test_what_one_version_refuses_another_one_starts_with() -> None:
    """26.1.0 refuses a MaxAppendSize below MaxAppendEventSize, which 24.10 does not have."""
    arguments = ["--insecure", "--stream-info-cache-capacity", "50000", "--max-append-size", "2097152"]
    effective = server_start.Start(arguments).guess_options(None)
    assert effective is not None
    assert effective.value("MaxAppendSize") == 2097152


def test_the_default_of_a_directory_is_the_one_that_the_node_has_found() -> None:
    text = (DUMPS / "whatif-24.10.4-empty.txt").read_text()
    found = re.sub(r"(?m)^( +LOG: +)\S+ \(.*\)$", r"\1/var/log/other (<DEFAULT>)", text)
    effective = whatif.read(found)
    assert effective is not None
    assert (effective.value("Log"), effective["Log"].source) == ("/var/log/other", "<DEFAULT>")
