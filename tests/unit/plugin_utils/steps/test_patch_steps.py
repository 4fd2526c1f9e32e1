# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook patch does in which order. The package manager is a mock; tests/integration has real ones."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import host_updates
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.host_updates import HostUpdates
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.patches import Updates
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import hooks, patch
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import patches as windows
from tests.doubles.gossip.clusters import make_plan
from tests.doubles.steps import make_task, note_absent

PLAN = make_plan()
OWN = {"patch": ["own.yml"]}


@pytest.fixture(autouse=True)
def system(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    """The host, and in ``run_step`` the modules that a step runs."""
    found = mock.Mock(Updates=Updates)
    found.list_database_packages.return_value = ["kurrentdb"]
    found.find_unprotected.return_value = {tmp_path / "es.conf": "leave alone\n"}
    found.find_updates.return_value = Updates(["kurrentdb 1 to 2", "libc6 1 to 2"])
    found.find_reboot_reasons.return_value = []
    found.find_skipped_kernel.return_value = found.read_unattended_reboot.return_value = ""
    found.explain_pinned_release.return_value = ""
    found.run_step.side_effect = lambda *_given, **_how: {"changed": True}
    for name in ("patches", "reboots", "vendor"):
        monkeypatch.setattr(host_updates, name, found)
    monkeypatch.setattr(Task, "run_step", found.run_step)
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return found


def make(*, check: bool = False, **variables: object) -> Task:
    given = {"preflight_plan": PLAN, "services_hold": "patch", "ansible_play_hosts": ["es1"], **variables}
    return make_task(given, check=check)


def list_changes(system: mock.Mock) -> str:
    names = [call.args[0] if call[0] == "run_step" else call[0] for call in system.mock_calls]
    return " ".join(name for name in names if name in ("hold", "install", "sync", "es_service") or "." in name)


def test_a_dry_run_only_shows_the_updates(system: mock.Mock) -> None:
    assert patch.plan(make(check=True))["diff"] == {"before": "", "after": "kurrentdb on hold\nlibc6 1 to 2\n"}
    assert (list_changes(system), schedule.list_needing(["es1"]), schedule.list_waiting(["es1"])) == ("", ["es1"], [])


@pytest.mark.parametrize(
    ("reboot", "turn", "has_turn"), [([], {}, False), (["a new kernel"], {}, True), ([], OWN, True)]
)
def test_a_host_without_updates_has_a_turn_only_for_a_reboot_or_the_operators_tasks(
    system: mock.Mock, reboot: list[str], turn: object, has_turn: bool
) -> None:
    system.find_updates.return_value, system.find_reboot_reasons.return_value = Updates([]), reboot
    assert not patch.plan(make(eventstore_turn=turn))
    assert (list_changes(system), bool(schedule.list_waiting(["es1"]))) == ("", has_turn)


@pytest.mark.parametrize(("absence", "states"), [("hung", []), ("down", ["started"])])
def test_a_stopped_node_is_started_before_the_turns_but_no_hung_one(
    system: mock.Mock, absence: str, states: list[str]
) -> None:
    note_absent(PLAN, {"es1": absence})
    assert patch.begin(make())["changed"] is bool(states)
    assert [call.args[1]["state"] for call in system.run_step.call_args_list] == states
    assert schedule.list_waiting(["es1"]) == ["es1"]


def test_the_stop_holds_the_nodes_and_needs_all_others(system: mock.Mock) -> None:
    patch.stop(make(eventstore_reset_connections=False))
    call = system.run_step.call_args.args[1]
    assert (call["state"], TaskContext.read(call).redefine, call["reset_connections"]) == ("stopped", [], False)
    assert (call["cluster"]["hold"], TaskContext.read(call).is_maintenance, call["cluster"]["override"]) == (
        "patch",
        True,
        "",
    )


def test_a_host_with_a_node_of_another_cluster_is_not_stopped_by_the_entry_point(system: mock.Mock) -> None:
    other = {"running": True, "is_ours": False, "service": "es-billing-database"}
    with pytest.raises(TaskFailure, match="shared-machine"):
        patch.stop(make(preflight_look={"deployed": {"nodes": [other]}}))
    assert list_changes(system) == ""


def test_nothing_is_stopped_if_no_update_could_be_fetched(system: mock.Mock) -> None:
    system.find_updates.side_effect = DistributionError("no source")
    with pytest.raises(ModuleFailed, match="no source"):
        patch.stop(make())
    assert list_changes(system) == ""


def test_the_operators_tasks_take_the_place_of_the_updates(system: mock.Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hooks, "load_for_turn", lambda _task, _kinds: OWN)
    assert patch.stop(make(eventstore_turn=OWN))["files"] == ["own.yml"]
    patch.install(make(eventstore_turn=OWN))
    assert (list_changes(system), system.find_updates.called) == ("es_service hold", False)


def test_the_database_is_protected_before_updates_are_installed(system: mock.Mock) -> None:
    assert patch.install(make())["changed"]
    assert list_changes(system) == "hold install sync"
    system.hold.assert_called_once_with(["kurrentdb"], mock.ANY)


def test_a_reboot_follows_another_permitted_stop(system: mock.Mock) -> None:
    system.find_reboot_reasons.return_value = ["a new kernel"]
    patch.install(make(patch_reboot_timeout="2m"))
    assert list_changes(system) == "hold install sync es_service ansible.builtin.reboot"
    assert system.run_step.call_args.args[1] == {"reboot_timeout": 120}


@pytest.mark.parametrize("answers", [[{"failed": True}], [{}, {"failed": True}], [{}, {"unreachable": True}]])
def test_a_refused_stop_or_a_failed_reboot_ends_the_turn(system: mock.Mock, answers: list[object]) -> None:
    system.find_reboot_reasons.return_value, system.run_step.side_effect = ["a new kernel"], answers
    with pytest.raises(ModuleFailed):
        patch.install(make())
    assert system.run_step.call_count == len(answers)


def test_windows_gets_one_more_round_for_updates_that_wait_for_a_reboot(
    system: mock.Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Task, "is_on_windows", True)
    monkeypatch.setattr(Task, "open_windows", mock.MagicMock())
    monkeypatch.setattr(windows, "reboot", system.reboot)
    monkeypatch.setattr(windows, "update", system.update)
    waiting = HostUpdates(reboot=["pending"], after_reboot=["KB1"])
    system.update.side_effect = [waiting, HostUpdates(["KB1"], ["asked"]), waiting, waiting]
    patch.install(make())
    assert [call.args[2:] for call in system.reboot.mock_calls] == [(1800, ()), (1800, ["KB1"])]
    assert list_changes(system) == "es_service es_service"
    with pytest.raises(DistributionError, match="still asks for a reboot before it installs KB1"):
        patch.install(make())


@pytest.mark.parametrize(
    ("reasons", "kernel", "words"), [(["libc6"], "", "has to reboot: libc6"), ([], "9.9", "although 9.9")]
)
def test_updates_that_are_not_in_use_fail_only_the_verification(
    system: mock.Mock, reasons: list[str], kernel: str, words: str
) -> None:
    system.find_reboot_reasons.return_value, system.find_skipped_kernel.return_value = reasons, kernel
    patch.install(make())
    patch.verify(make(check=True))
    with pytest.raises(DistributionError, match=words):
        patch.verify(make())


@pytest.mark.parametrize(
    ("reboot", "turn", "is_asked"), [([], {}, False), (["a new kernel"], {}, True), ([], {"after": ["a.yml"]}, True)]
)
def test_the_verification_asks_the_host_again_after_a_reboot_or_hooks(
    system: mock.Mock, reboot: list[str], turn: object, is_asked: bool
) -> None:
    system.find_reboot_reasons.side_effect = [reboot, []]
    patch.install(make())
    patch.verify(make(eventstore_turn=turn))
    assert system.find_reboot_reasons.call_count == 1 + is_asked


def test_services_are_protected_from_automatic_updates(system: mock.Mock, tmp_path: Path) -> None:
    assert patch.protect(make(check=True), services=["es"])["changed"]
    assert (list_changes(system), (tmp_path / "es.conf").exists()) == ("", False)
    system.read_unattended_reboot.return_value, task = "02:00", make()
    assert patch.protect(task, services=["es"])["unattended_reboot"] == "02:00"
    assert (list_changes(system), (tmp_path / "es.conf").read_text()) == ("hold", "leave alone\n")
    assert "These reboots ignore the quorum" in task.passed_on["warnings"][0]


@pytest.mark.parametrize(
    ("source", "found", "words"),
    [
        ("read_unattended_reboot", "02:00", "These reboots ignore the quorum"),
        ("explain_pinned_release", "is pinned", "es1: is pinned"),
        ("find_updates", Updates([], ["libc6"]), "apt does not update libc6"),
    ],
)
def test_what_undermines_patching_causes_a_warning(system: mock.Mock, source: str, found: object, words: str) -> None:
    getattr(system, source).return_value, task = found, make()
    patch.plan(task)
    (warning,) = task.passed_on["warnings"]
    assert words in warning


@pytest.mark.parametrize(
    ("found", "line"),
    [
        ({}, "0 updates installed; no reboot needed"),
        ({"updates": list("abcde")}, "5 updates installed (a, b, c, d, e); no reboot needed"),
        ({"updates": list("abcdef")}, "6 updates installed (a, b, c, d, e, 1 more); no reboot needed"),
        (
            {"reboot": ["a"], "after_reboot": ["b"]},
            "0 updates installed; must reboot: a; 1 can be installed only after that",
        ),
        ({"not_booted": "9.9"}, "0 updates installed; no reboot needed; has not booted kernel 9.9"),
    ],
)
def test_one_line_says_what_was_patched(found: dict[str, t.Any], line: str) -> None:
    assert patch.describe(HostUpdates(**found), "installed") == line
