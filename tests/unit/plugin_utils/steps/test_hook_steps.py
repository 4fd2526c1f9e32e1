# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a hook is found, which files are refused, and what the marker tells the next run."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible import constants, context
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import hook_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import script
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import hooks
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import hooks as steps
from tests.doubles.steps import make_task
from tests.unit.playbooks.yaml_tasks import ROOT, find, list_tasks
from tests.unit.plugin_utils.windows.scripted import Scripted, content, done, put

MARKER = Path("config/unfinished-hooks")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    for name in ("inventory/hosts", "playbooks/wrapper.yml", "hook.yml"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).touch()
    monkeypatch.setattr(context, "CLIARGS", {"args": ("playbooks/wrapper.yml",)})


def make(after: object = None, /, *, is_dry: bool = False, **variables: object) -> t.Any:
    given = {
        "inventory_dir": "inventory",
        "playbook_dir": str(ROOT / "playbooks"),
        "ansible_play_hosts": ["es1", "es2"],
        "ansible_play_hosts_all": ["es1", "es2"],
        "eventstore_turn": {"after": after or ["hook.yml"], "patch": ["only-for-patch.yml"]},
        "preflight_plan": {"hosts": {"es1": {"config_dir": str(MARKER.parent.absolute())}}},
    }
    task = make_task({**given, **variables}, check=is_dry)
    task._loader = DataLoader()
    return task


def check(task: t.Any = None, *, has_turn: bool = True, **options: bool) -> t.Any:
    task = task or make()
    return {**steps.check(task, has_turn=has_turn, **options), **task.passed_on}


def test_the_inventory_wins_over_the_playbook_and_that_over_the_current_directory(tmp_path: Path) -> None:
    for name in ("hook.yml", "playbooks/hook.yml", "inventory/hook.yml"):
        Path(name).touch()
        assert check()["after"] == [str(tmp_path / name)]


@pytest.mark.parametrize(
    ("after", "text", "said"),
    [
        (["tasks/scale.yml"], "", "there is no file"),  # which the collection has
        (["inventory"], "", "there is no file"),
        ("hook.yml", "", "expected a list of file names"),
        ([{"debug": {}}], "", "expected a list of file names"),
        (None, "- debug:\n    msg: a: b", "(?s)cannot be read.*line 2"),
        (None, "debug: {}", "not a list of tasks"),
        (None, "7", "not a list of tasks"),
        (None, "[debug: {}, reboot, debug: {}]", "not a list of tasks"),
        (None, "[import_playbook: a, hosts: all, import_playbook: b]", "is a playbook"),
        (["hook.yml", 7, "hook.yml"], "", "expected a list of file names"),
        (["hook.yml", "absent.yml"], "", "there is no file"),
        (None, "- {hosts: all, tasks: []}", "is a playbook"),
    ],
)
def test_a_bad_hook_is_refused_if_it_would_run(after: object, text: str, said: str) -> None:
    Path("hook.yml").write_text(text)
    with pytest.raises(TaskFailure, match=said):
        steps.begin(make(after))
    with pytest.raises(TaskFailure, match=said):
        check(make(after))
    assert not MARKER.exists()
    assert check(make(after), has_turn=False)["warnings"]


def test_a_misspelt_key_in_the_variables_of_a_wrapper_is_named() -> None:
    action = make()
    action.variables["eventstore_turn"] = {"afer": ["hook.yml"]}
    assert check(action)["warnings"] == ["eventstore_turn has the unknown key afer: write after"]


def test_the_marker_lasts_until_the_hooks_have_finished() -> None:
    steps.begin(make(is_dry=True))
    assert not check()["is_unfinished"]
    steps.begin(make())
    assert check(has_turn=False)["is_unfinished"]
    assert not check(make(is_dry=True))["is_unfinished"]
    with pytest.raises(TaskFailure, match="there is no file"):
        check(make(["absent.yml"]), has_turn=False)
    check()
    steps.finish(make())
    assert not MARKER.exists()


def test_the_hooks_of_a_run_that_is_still_at_work_are_left_to_it(monkeypatch: pytest.MonkeyPatch) -> None:
    steps.begin(make())
    monkeypatch.setattr(runs, "is_other_run_here", lambda owner: owner == runs.identify_play())
    with pytest.raises(TaskFailure, match="Wait until it has ended"):
        check()


def test_a_windows_host_has_the_same_marker(monkeypatch: pytest.MonkeyPatch) -> None:
    path, owner = "c:\\es\\unfinished-hooks", runs.identify_play()
    stored = hook_marker.encode(hook_marker.Marker(owner, [str(Path("hook.yml").absolute())]))
    answers = content(path, owner), put(path, stored), content(path, stored.decode()), *done(script.remove(path))
    with Scripted(*answers) as host:
        monkeypatch.setattr(Task, "is_on_windows", True)
        monkeypatch.setattr(Task, "open_windows", lambda _task: contextlib.nullcontext(host))
        task = make(preflight_plan={"hosts": {"es1": {"config_dir": "c:\\es"}}})
        results = [step(task) for step in (steps.begin, check, steps.finish)]
    assert [result["is_unfinished"] for result in results] == [True, True, False]


@pytest.mark.parametrize("name", ["rolling_restart", "rolling_upgrade", "patch", "move_data", "scale", "promote"])
def test_a_playbook_checks_and_finishes_hooks_before_it_begins_others(name: str) -> None:
    selectors = ("hooks.check", "hooks.finish", "hooks.confirm", "hooks.begin")
    tasks = [find(name, selector) for selector in selectors]
    assert tasks == sorted(tasks, key=list_tasks(name).index)
    repeated = find(name, "include_tasks repeat_hooks")
    assert all(step.get("any_errors_fatal") for step in (tasks[0], repeated, tasks[2]))


def test_valid_hooks_keep_their_order_and_need_no_inventory_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {})
    monkeypatch.setenv("HOME", str(tmp_path / "playbooks"))
    Path("playbooks/z.yml").write_text("- debug: {}")
    action = make(["~/z.yml", "hook.yml"])
    action.variables["inventory_dir"] = None
    after = [str(tmp_path / "playbooks/z.yml"), str(tmp_path / "hook.yml")]
    assert check(action) == {"is_unfinished": False, "before": [], "after": after}


def test_a_scheduled_turn_decides_whether_a_bad_hook_is_refused() -> None:
    task = make()
    schedule.assign(task, "es1", schedule.Turn("patched", is_needed=False))
    steps.check(task, updates=True)
    schedule.assign(make(is_dry=True), "es1", schedule.Turn("patched"))
    steps.check(task)
    with pytest.raises(TaskFailure, match="only-for-patch"):
        steps.check(task, updates=True)


def test_a_turn_removes_its_marker_even_if_the_hook_is_gone() -> None:
    assert steps.begin(make())["is_unfinished"]
    assert hook_marker.find(str(MARKER.parent.absolute())) == str(MARKER.absolute())
    assert steps.finish(make(["absent.yml"]))["changed"]
    assert hook_marker.find(str(MARKER.parent.absolute())) == ""


def test_a_dry_run_reports_the_marker_and_leaves_it() -> None:
    steps.begin(make())
    written, dry = MARKER.read_bytes(), make(is_dry=True)
    assert check(dry)["changed"]
    steps.begin(dry)
    assert not steps.record_failure(dry)
    assert not steps.finish(dry)["changed"]
    assert MARKER.read_bytes() == written


@pytest.mark.parametrize("turn", [None, {"before": ["hook.yml"]}])
def test_a_run_without_after_hooks_neither_writes_nor_takes_over_a_marker(turn: object) -> None:
    steps.begin(make())
    for step in (check, steps.begin, steps.finish):
        assert not step(make(eventstore_turn=turn))["is_unfinished"]
    assert MARKER.exists()


def test_an_empty_marker_counts_and_its_removal_is_offered() -> None:
    MARKER.parent.mkdir()
    MARKER.touch()
    assert check()["is_unfinished"]
    with pytest.raises(TaskFailure, match="have failed again") as raised:
        steps.give_up(make())
    removal, again = raised.value.result["remedies"][1]["commands"]
    assert (removal, again["again"]) == ({"machine": "es1", "shell": f"rm {MARKER.absolute()}"}, True)
    assert hooks.build_removal(MagicMock(is_on_windows=True), "c:\\my es").line == "Remove-Item 'c:\\my es'"


def test_a_marker_that_cannot_be_written_fails_the_task() -> None:
    task = make()
    task.run_module = MagicMock(side_effect=[{"answer": "null"}, {"failed": True}])
    with pytest.raises(ModuleFailed):
        steps.begin(task)


def test_a_host_that_drops_out_while_hooks_are_finished_stops_the_others() -> None:
    steps.confirm(make(ansible_play_hosts=["es1"]))  # it had dropped out before
    steps.resume(make(ansible_play_hosts=["es1"]))
    steps.confirm(make(ansible_play_hosts=["es1"]))
    steps.resume(make())
    steps.confirm(make())
    with pytest.raises(TaskFailure, match="es1 dropped out"):
        steps.confirm(make(inventory_hostname="es2", ansible_play_hosts=["es2"]))


def test_a_run_that_will_not_finish_the_hooks_says_so() -> None:
    action = make()
    for name in ("site", "start", "full_stop_upgrade"):
        action.variables["preflight_playbook"] = name
        assert "`rm /marker`" in hooks.note_unfinished(action, "/marker")[0]
    for finishing in (None, "move_data", "patch", "promote", "rolling_restart", "rolling_upgrade"):
        action.variables["preflight_playbook"] = finishing
        assert hooks.note_unfinished(action, "/marker") == []
    del action.variables["eventstore_turn"]
    assert hooks.note_unfinished(action, "/marker")


def write_hooks(**texts: str) -> list[str]:
    """Write a file after.yml into each of these directories, and return their paths."""
    for directory, text in texts.items():
        Path(directory).mkdir()
        Path(directory, "after.yml").write_text(f"- debug: {{msg: {text}}}")
    return [str(Path(directory, "after.yml").absolute()) for directory in texts]


def take_turn(names: list[str]) -> None:
    steps.begin(make(names))
    steps.finish(make(names))


def test_other_hooks_neither_resume_nor_clear_those_that_were_left() -> None:
    (undrain,) = write_hooks(balancer="undrain")
    steps.begin(make([undrain]))
    result = check()
    assert not result["is_unfinished"]
    assert f"has not finished the 'after' hooks {undrain}" in result["warnings"][0]
    take_turn(["hook.yml"])
    assert check(make([undrain]))["is_unfinished"]
    take_turn([undrain])
    assert not MARKER.exists()


def test_a_part_of_the_hooks_clears_only_itself() -> None:
    (undrain,) = write_hooks(balancer="undrain")
    steps.begin(make(["hook.yml", undrain]))
    assert check()["is_unfinished"]
    take_turn(["./hook.yml"])
    assert not check()["is_unfinished"]
    assert check(make([undrain]))["is_unfinished"]


def test_a_file_of_the_same_name_counts_only_if_it_can_be_the_same_hook() -> None:
    first, copy, other = write_hooks(first="undrain", copy="undrain", other="notify")
    steps.begin(make([first]))
    take_turn([other])
    assert MARKER.exists()
    take_turn([copy])
    assert not MARKER.exists()
    steps.begin(make([first]))
    Path(first).unlink()  # as on another controller
    take_turn([other])
    assert not MARKER.exists()


@pytest.mark.parametrize("text", ["me@old:42\n", 'me@old:42:{"after": ["a', 'me@old:42:{"after": 7}'])
def test_any_hooks_finish_a_marker_that_names_none(text: str) -> None:
    MARKER.parent.mkdir()
    MARKER.write_text(text)
    result = check()
    assert (result["is_unfinished"], is_repeated(), result.get("warnings")) == (True, True, None)
    steps.finish(make())
    assert not MARKER.exists()
    assert not is_repeated(are_turns_over=True)


def is_repeated(*, are_turns_over: bool = False) -> object:
    return steps.review(make(), are_turns_over=are_turns_over)["repeats"]


def test_hooks_wait_for_the_turn_only_after_a_failed_before_hook_and_only_once() -> None:
    steps.begin(make())
    assert steps.record_failure(make())
    check()
    assert steps.resume(make())["tries_after"]
    assert [is_repeated(), is_repeated()] == [False, True]
    assert steps.list_unfinished(["es1", "es2"]) == ["es1"]
    for options, are_turns_over in (({"has_turn": False}, False), ({"may_pause": True}, False), ({}, True)):
        check(**options)
        assert is_repeated(are_turns_over=are_turns_over)

    steps.begin(make())
    steps.end_before(make())
    assert not steps.record_failure(make())
    check()
    assert not steps.resume(make())["tries_after"]
    assert is_repeated()


def test_the_marker_exists_from_before_the_first_hook_until_after_the_last() -> None:
    order = ["turn.try_write", "hooks.begin", "include_tasks services_file", "hooks.end_before"]
    order += ["include_tasks services_work", "turn.note_work", "turn.try_write", "include_tasks services_file"]
    remaining = iter(list_tasks("services/with_hooks"))
    for step in (*order, "hooks.finish", "turn.keep_evidence", "turn.pass_on"):
        assert any(task.matches(step) for task in remaining), step
