# SPDX-License-Identifier: GPL-3.0-or-later
"""NSSM is replaced only by the program that the operator has named, and the versions that it runs count as in use."""

from __future__ import annotations

import base64
import hashlib
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import nssm
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import programs
from tests.unit.plugin_utils.windows.test_windows_distribution import Host

PATH = "c:\\es\\nssm.exe"


def compute_checksum(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def test_only_a_program_that_has_arrived_whole_replaces_the_old_one(tmp_path: Path) -> None:
    host, source = Host(PATH), tmp_path / "nssm.exe"
    program = programs.Program(str(source), compute_checksum(b"MZ"), PATH)
    source.write_bytes(b"M")
    with pytest.raises(DistributionError, match="corrupted in transfer"):
        programs.install(host, program)
    assert host.files == {PATH: b""}
    source.write_bytes(b"MZ")
    programs.install(host, program)
    assert host.files == {PATH: b"MZ"}


@pytest.mark.parametrize(
    ("content", "planned", "finding"),
    [(b"MZ", b"MZ", ""), (b"MZ2", b"MZ", "expected sha256"), (b"PK", b"PK", "not a program"), (b"PK", b"", "")],
)
def test_the_file_is_checked_unless_the_host_has_the_planned_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, content: bytes, planned: bytes, finding: str
) -> None:
    (tmp_path / "nssm.exe").write_bytes(content)
    monkeypatch.setattr(Host, "find_file", lambda _host, name: str(tmp_path / name))
    machine: t.Any = {"wrapper": {"src": "nssm.exe", "checksum": compute_checksum(planned), "dest": PATH}}
    assert [finding in problem.text for problem in programs.check_wrapper(Host(PATH), machine)] == [True] * bool(
        finding
    )


def test_the_program_of_a_stopped_nssm_is_in_use() -> None:
    host = Host()
    host.answers["EsServices"] = (
        "ROWS:" + base64.b64encode(f"0\tDisabled\ta\t{PATH}\x007\tAuto\tb\tb.exe".encode()).decode()
    )
    host.registry = {nssm.locate_parameters(name): {"Application": f"c:\\{name}.exe"} for name in "ab"}
    assert programs.list_wrapped(host) == ['"c:\\a.exe"']
