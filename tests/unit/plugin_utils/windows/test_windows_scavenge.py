# SPDX-License-Identifier: GPL-3.0-or-later
"""What a scavenge learns about the disks and the logs of a Windows host."""

from __future__ import annotations

import types
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge as operation
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import scavenge
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import open_mirror
from tests.unit.plugin_utils.windows.in_memory import NOW, MemoryHost

PARAMS = {"data": "d:\\db", "index": "c:\\index", "log": "d:\\logs", "cluster": {"name": "c"}}


def test_a_dry_run_stays_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(operation, "run", lambda _params, **given: given)
    assert scavenge.scavenge_node(MemoryHost(is_dry_run=True), PARAMS)["check"]


def test_sizes_and_temporary_files_are_read_anew_and_the_end_is_noted() -> None:
    host = MemoryHost({"d:\\db\\chunk-0": b"12", "d:\\db\\chunk-1": b"345", "d:\\db\\a": b"6", "c:\\index\\a": b"789"})
    with open_mirror(host) as mirror:
        machine = scavenge.WindowsMachine(mirror, PARAMS)
        files = machine.open_files("5.0.11")
        assert (files.data / "chunk-0").exists()
        assert (files.measure_chunks(), files.measure_largest_table(), files.is_on_one_disk()) == (5, 3, False)
        assert not files.has_temporary_file()
        host.add({"d:\\db\\1.scavenge.tmp": b""})
        assert files.has_temporary_file()
        machine.note_end()
    assert "d:\\db\\last-scavenge" in host.files


def test_checks_that_windows_lacks_do_not_pass() -> None:
    with open_mirror(MemoryHost()) as mirror:
        machine = scavenge.WindowsMachine(mirror, {**PARAMS, "log": None})
        files = machine.open_files("26.1.0")
        with pytest.raises(ServiceError, match="cannot be verified"):
            machine.find_corruption(files, check=False)
        with pytest.raises(FormatError, match="not supported"):
            files.find_endangered()


@pytest.mark.parametrize(("given", "directory"), [("d:\\logs", "d:\\logs"), (None, "c:\\es\\logs")])
def test_only_new_lines_of_recent_logs_count(
    monkeypatch: pytest.MonkeyPatch, given: str | None, directory: str
) -> None:
    monkeypatch.setattr(scavenge, "time", types.SimpleNamespace(time=lambda: NOW))
    host = MemoryHost({f"{directory}\\{name}": b"old\n" for name in ("node.log", "old.log", "notes.txt")})
    host.plan = {"hosts": {"win1": {"software": {"home": "c:\\es"}}}}
    host.times[f"{directory}\\old.log"] = NOW - 2 * 86400
    log = f"{directory}\\node.log"
    with open_mirror(host) as mirror:
        files = scavenge.WindowsMachine(mirror, {**PARAMS, "log": given}).open_files("5.0.11")
        assert files.measure_logs() == {Path(log): 4}
        host.files[log] += b"new\n"
        assert list(files.read_lines(Path(log), 4)) == [b"new\n"]


def test_the_filter_and_the_end_of_the_log_are_read_from_the_host() -> None:
    host = MemoryHost({"d:\\db\\writer.chk": (4096).to_bytes(8, "little"), "c:\\index\\indexmap": b""})
    with open_mirror(host) as mirror:
        files = scavenge.WindowsMachine(mirror, PARAMS).open_files("26.1.0")
        assert (files.has_stream_filter(), files.read_log_end(), files.has_scavenge_point()) == (False, 4096, None)
        host.add({"c:\\index\\stream-existence\\streamExistenceFilter.dat": b"1"})
        assert files.has_stream_filter()
