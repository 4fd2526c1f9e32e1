# SPDX-License-Identifier: GPL-3.0-or-later
"""A host gets only the files that it needs, and only after the controller has checked them."""

from __future__ import annotations

import copy
import hashlib
import typing as t
import zipfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.action.es_distribution import ActionModule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import refusals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure


class Host:
    """``runs``: the arguments of each run of the module. ``received``: the names of the transferred files."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.runs, self.received = folder, list[Result](), list[str]()
        self.look: Result = {}
        (folder / "a").write_text("program")
        with zipfile.ZipFile(folder / "es.zip", "w") as archive:
            archive.writestr("EventStore-OSS-Linux-v4.1.4/eventstored", "program")

    def hash(self, name: str) -> str:
        return f"sha256:{hashlib.sha256((self.folder / name).read_bytes()).hexdigest()}"

    def install(self, needs: list[str], changes: Result, *, check: bool = False) -> None:
        def run_module(arguments: Result) -> Result:
            self.runs.append(copy.deepcopy(arguments))
            return {"needs": needs, "diff": {"after": {}}}

        def put_file(path: str, _name: str) -> str:
            self.received.append(str(Path(path).relative_to(self.folder)))
            return f"/remote/{self.received[-1]}"

        programs = [{"src": "a", "dest": "/opt/a"}, {"src": "b", "dest": "/opt/b", "checksum": "sha256:given"}]
        given = {
            "home": "/opt/4.1.4",
            "src": "es.zip",
            "checksum": self.hash("es.zip"),
            "programs": programs,
            **changes,
        }
        action: t.Any = object.__new__(ActionModule)
        action._task = SimpleNamespace(args={name: value for name, value in given.items() if value}, check_mode=check)
        action.run_module, action.put_file = run_module, put_file
        action._find_needle = lambda _kind, name: self.folder / name
        action.variables = {"inventory_hostname": "es1", "preflight_look": self.look}
        action.plan = {"hosts": {"es1": {"software": {"home": "/opt/4.1.4"}}}}
        action.run_on_posix()


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


def test_a_needed_archive_is_installed_from_its_copy_on_the_host(host: Host) -> None:
    host.install(["archive"], {})
    assert (host.received, host.runs[1]["src"], host.runs[1]["remote_src"]) == (["es.zip"], "/remote/es.zip", True)


@pytest.mark.parametrize(
    ("is_ours", "is_installed", "check", "received"),
    [
        (True, False, False, ["es.zip", "a", "b"]),
        (False, False, False, []),
        (True, True, False, []),
        (True, False, True, []),
    ],
)
def test_a_host_that_is_known_to_lack_the_version_gets_all_files_at_once(
    host: Host, monkeypatch: pytest.MonkeyPatch, is_ours: bool, is_installed: bool, check: bool, received: list[str]
) -> None:
    monkeypatch.setattr(refusals, "is_ours", lambda _task: is_ours)
    host.look["software_installed"] = is_installed
    host.install([], {}, check=check)
    assert (host.received, len(host.runs)) == (received, 1)


def test_a_program_is_replaced_without_the_archive_and_with_its_checksum(host: Host) -> None:
    host.install(["/opt/a"], {"src": "gone.zip"})
    assert (host.received, host.runs[1]["programs"][0]["src"]) == (["a"], "/remote/a")
    assert [program["checksum"] for program in host.runs[0]["programs"]] == [host.hash("a"), "sha256:given"]


@pytest.mark.parametrize(("needs", "check"), [([], False), (["archive", "/opt/a"], True)])
def test_nothing_is_transferred_without_need_or_in_a_dry_run(host: Host, needs: list[str], check: bool) -> None:
    host.install(needs, {}, check=check)
    assert (host.received, len(host.runs)) == ([], 1)


def test_files_of_the_host_are_not_looked_for_on_the_controller(host: Host) -> None:
    host.install([], {"remote_src": True})
    assert host.runs[0]["programs"][0] == {"src": "a", "dest": "/opt/a", "checksum": None}


@pytest.mark.parametrize(
    ("wrong", "reason"),
    [
        ({"checksum": "sha256:" + "0" * 64}, "checksum mismatch"),
        ({"executable": "kurrentd"}, "kurrentd"),
        ({"home": "/opt/4.1.3/"}, "another version"),
    ],
)
def test_a_wrong_archive_is_not_transferred(host: Host, wrong: Result, reason: str) -> None:
    with pytest.raises(TaskFailure, match=reason):
        host.install(["archive"], wrong)
    assert host.received == []


def test_a_url_with_a_password_does_not_reach_the_host(host: Host) -> None:
    with pytest.raises(TaskFailure, match="password"):
        host.install([], {"src": None, "url": "https://ann:hunter2@archives.example/es.zip"})
    assert host.runs == []
