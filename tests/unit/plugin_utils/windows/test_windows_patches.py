# SPDX-License-Identifier: GPL-3.0-or-later
"""When a Windows host gets updates or is rebooted, and when the playbook may go on to the next host."""

from __future__ import annotations

import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.host_updates import HostUpdates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import patches
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

OFFERED = {"updates": {"id": {"title": "KB1"}}}
PENDING = {"reboot_required": True}
Result = dict[str, t.Any]


class Host(MemoryHost):
    """``steps``: the actions of ansible.windows that were run."""

    has_collection = True

    def answer_with(self, found: Result) -> patches.Step:
        def run(name: str, arguments: Result) -> Result:
            self.steps.append(
                "reboot" if name.endswith("win_reboot") or arguments.get("reboot") else arguments["state"]
            )
            return found

        self.steps = list[str]()
        self.answers.setdefault("EsKey", "ABSENT")
        return run

    def patch(self, found: Result, *, installs: bool = True, check: bool = False) -> HostUpdates:
        return patches.update(self, self.answer_with(found), installs=installs, check=check)

    def reboot(self, found: Result, *installed: str) -> None:
        patches.reboot(self, self.answer_with(found), 60, installed)


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host()
    util = types.SimpleNamespace(find_spec=lambda _name: made.has_collection or None)
    monkeypatch.setattr(patches, "importlib", types.SimpleNamespace(util=util))
    return made


def test_only_updates_and_reboots_need_the_collection(host: Host) -> None:
    host.has_collection = False
    assert (patches.check_collection([]), host.patch({}, installs=False).updates) == (None, [])
    for work in (host.patch, host.reboot):
        with pytest.raises(HostError, match="without the collection"):
            work({})


def test_a_controller_without_any_collection_of_that_namespace_lacks_it_too(monkeypatch: pytest.MonkeyPatch) -> None:
    def find_spec(name: str) -> None:
        raise ModuleNotFoundError(name)

    monkeypatch.setattr(patches, "importlib", types.SimpleNamespace(util=types.SimpleNamespace(find_spec=find_spec)))
    assert patches.check_collection(["win1"])


@pytest.mark.parametrize(
    ("found", "is_dry_run", "steps", "updates", "later"),
    [
        ({}, False, [], [], []),
        (OFFERED, False, ["installed"], ["KB1"], []),
        (OFFERED, True, [], ["KB1"], []),
        ({**OFFERED, **PENDING}, False, [], [], ["KB1"]),
        ({**OFFERED, **PENDING}, True, [], ["KB1"], ["KB1"]),
    ],
)
def test_updates_never_reboot_a_host_and_wait_for_a_pending_reboot(
    host: Host, found: Result, is_dry_run: bool, steps: list[str], updates: list[str], later: list[str]
) -> None:
    result = host.patch(found, check=is_dry_run)
    assert (host.steps, result.updates, result.after_reboot) == (["searched", *steps], updates, later)
    assert bool(result.reboot) == bool(later)


def test_a_dry_run_does_not_reboot(host: Host) -> None:
    for host.is_dry_run, steps in ((True, []), (False, ["reboot"])):
        host.reboot({})
        assert host.steps == steps


def test_an_update_that_the_reboot_has_undone_fails_and_a_newer_one_does_not(host: Host) -> None:
    host.reboot(OFFERED, "KB0")
    with pytest.raises(DistributionError, match="KB1"):
        host.reboot(OFFERED, "KB1")


def test_a_host_can_ask_for_a_reboot_without_updates(host: Host) -> None:
    host.answers["EsKey"] = "KEY"
    assert "Windows Update asks for it" in host.patch({}, installs=False).reboot


@pytest.mark.parametrize(
    "found", [{"failed": True}, {"unreachable": True}, {"updates": {"id": {"title": "KB1", "failure_hresult_code": 1}}}]
)
def test_each_kind_of_failure_fails_the_task(host: Host, found: Result) -> None:
    with pytest.raises(DistributionError, match="has failed"):
        host.patch(found)
