# SPDX-License-Identifier: GPL-3.0-or-later
"""A node on the stand-in for Windows is upgraded with an index table of format 1, without Ansible."""

from __future__ import annotations

import functools
import pathlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import old_index
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.disk import open_directory
from tests.doubles.old_index import make_index, read_files, write_files
from tests.doubles.windows import services
from tests.integration.windows.test_registration import DATA, NEW, OLD, UPGRADE, Node

INDEX = f"{DATA}/index"  # as the default is spelled


@pytest.fixture
def node(tmp_path: pathlib.Path) -> t.Iterator[Node]:
    made = Node(tmp_path, "127.0.187.42")
    yield made
    services.end_all(made.machine)


def test_the_index_is_set_aside_put_back_and_removed(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """The versions that are a service by themselves have no old tables, so they get the rule of 5.0 to 22.10."""
    rule = old_index.must_rebuild
    monkeypatch.setattr(
        old_index, "must_rebuild", lambda old, new, formats: old != new and rule("5.0.11", "22.10.5", formats)
    )

    def connect() -> old_index.Opener:
        return functools.partial(open_directory, WindowsHost(t.cast("t.Any", node), "one", False))

    node.bring("started")
    index, files = node.machine.path(f"{DATA}\\index"), make_index(1, entries=991)
    write_files(index, files)
    found = old_index.try_survey(DATA, INDEX, connect())
    assert (found["formats"], found["entries"], found["device"], found["problem"]) == ([1], 1000, "d", "")
    node.set(fails_in=NEW)
    with pytest.raises(ServiceError, match=f"{OLD} runs again"):
        node.bring("restarted", NEW, upgrade=UPGRADE)
    assert (read_files(index), (index / "replaced-by-upgrade").exists()) == (files, False)
    node.set()
    node.bring("restarted", NEW, upgrade=UPGRADE)
    assert (node.version, read_files(index), read_files(index / "replaced-by-upgrade")) == (NEW, {}, files)
    assert [old_index.remove_old([INDEX], connect(), is_dry_run=False) for _run in range(2)] == [True, False]
    assert not (index / "replaced-by-upgrade").exists()
