# SPDX-License-Identifier: GPL-3.0-or-later
"""Where es_hooks finds a hook, which files it refuses, and what its marker tells the next run."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from ansible import context
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.action.internal.es_hooks import ActionModule
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import hook_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import script
from ansible_collections.eventstore.cluster.plugins.modules.internal import es_hooks
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import hooks
from tests.unit.playbooks.yaml_tasks import ROOT, find, list_tasks
from tests.unit.plugin_utils.windows.scripted import Scripted, content, done, put

MARKER = Path("config/unfinished-hooks")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in ("inventory/hosts", "playbooks/wrapper.yml", "hook.yml"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).touch()
    monkeypatch.setattr(context, "CLIARGS", {"args": ("playbooks/wrapper.yml",)})


def make(hooks_after: object = None, /, *, check: bool = False, **arguments: object) -> t.Any:
    task = MagicMock(args=arguments, check_mode=check)
    templar = MagicMock(template=lambda value: value)
    action: t.Any = ActionModule(task, MagicMock(), MagicMock(), DataLoader(), templar, MagicMock())
    action.variables = {
        "inventory_hostname": "es1",
        "inventory_dir": "inventory",
        "playbook_dir": str(ROOT / "playbooks"),
        "eventstore_turn": {"after": hooks_after or ["hook.yml"], "patch": ["only-for-patch.yml"]},
        "preflight_plan": {"hosts": {"es1": {"config_dir": str(MARKER.parent.absolute())}}},
    }
    action.run_module = lambda params: es_hooks.run(t.cast("t.Any", SimpleNamespace(params=params, check_mode=check)))
    return action


def test_the_inventory_wins_over_the_playbook_and_that_over_the_current_directory(tmp_path: Path) -> None:
    for name in ("hook.yml", "playbooks/hook.yml", "inventory/hook.yml"):
        Path(name).touch()
        assert make().act()["files"] == {"before": [], "after": [str(tmp_path / name)]}


@pytest.mark.parametrize(
    ("after", "text", "said"),
    [
        (["tasks/promote.yml"], "", "there is no file"),  # which the collection has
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
        make(after, state="begun").act()
    assert not MARKER.exists()
    assert make(after, has_turn=False).act()["warnings"]


def test_a_misspelt_key_in_the_variables_of_a_wrapper_is_named() -> None:
    action = make()
    action.variables["eventstore_turn"] = {"afer": ["hook.yml"]}
    assert action.act()["warnings"] == ["eventstore_turn has the unknown key afer: write after"]


def test_the_marker_lasts_until_the_hooks_have_finished() -> None:
    make(state="begun", check=True).act()
    assert not make().act()["is_unfinished"]
    make(state="begun").act()
    assert make(has_turn=False).act()["is_unfinished"]
    assert not make(check=True).act()["is_unfinished"]
    with pytest.raises(TaskFailure, match="there is no file"):
        make(["absent.yml"], has_turn=False).act()
    make(state="finished").act()
    assert not MARKER.exists()


def test_the_hooks_of_a_run_that_is_still_at_work_are_left_to_it(monkeypatch: pytest.MonkeyPatch) -> None:
    make(state="begun").act()
    monkeypatch.setattr(runs, "is_other_run_here", lambda owner: owner == runs.identify_play())
    with pytest.raises(TaskFailure, match="Wait until it has ended"):
        make().act()


def test_a_windows_host_has_the_same_marker() -> None:
    path, owner = "c:\\es\\unfinished-hooks", runs.identify_play()
    stored = hook_marker.encode(hook_marker.Marker(owner, [str(Path("hook.yml").absolute())]))
    answers = content(path, owner), put(path, stored), content(path, stored.decode()), *done(script.remove(path))
    with Scripted(*answers) as host:
        results = [run_on_windows(host, state) for state in ("begun", "checked", "finished")]
    assert [result["is_unfinished"] for result in results] == [True, True, False]


def run_on_windows(host: object, state: str) -> t.Any:
    action = make(state=state)
    action.plan = {"hosts": {"es1": {"config_dir": "c:\\es"}}}
    action.run_on_posix = lambda: action.on_windows(host)
    return action.act()


@pytest.mark.parametrize("name", ["rolling_restart", "rolling_upgrade", "patch", "move_data", "scale", "promote"])
def test_a_playbook_checks_and_finishes_hooks_before_it_begins_others(name: str) -> None:
    selectors = ("es_hooks has_turn=", "es_hooks state=finished", "es_refuse services_dropped", "es_hooks state=begun")
    steps = [find(name, selector) for selector in selectors]
    assert steps == sorted(steps, key=list_tasks(name).index)
    repeated = find(name, "include_tasks repeat_hooks")
    assert all(step.get("any_errors_fatal") for step in (steps[0], repeated, steps[2]))


def test_valid_hooks_keep_their_order_and_need_no_inventory_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {})
    monkeypatch.setenv("HOME", str(tmp_path / "playbooks"))
    Path("playbooks/z.yml").write_text("- debug: {}")
    action = make(["~/z.yml", "hook.yml"])
    action.variables["inventory_dir"] = None
    files = {"before": [], "after": [str(tmp_path / "playbooks/z.yml"), str(tmp_path / "hook.yml")]}
    assert action.act() == {"changed": False, "is_unfinished": False, "files": files}


def test_a_turn_removes_its_marker_even_if_the_hook_is_gone() -> None:
    assert make(state="begun").act()["is_unfinished"]
    assert hook_marker.find(str(MARKER.parent.absolute())) == str(MARKER.absolute())
    make(state="finished", check=True).act()
    assert make(check=True).act()["changed"]
    assert make(["absent.yml"], state="finished").act() == {"changed": True, "is_unfinished": False}
    assert hook_marker.find(str(MARKER.parent.absolute())) == ""


@pytest.mark.parametrize("turn", [None, {"before": ["hook.yml"]}])
def test_a_run_without_after_hooks_neither_writes_nor_takes_over_a_marker(turn: object) -> None:
    make(state="begun").act()
    for state in ("checked", "begun"):
        action = make(state=state)
        action.variables["eventstore_turn"] = turn
        assert not action.act()["is_unfinished"]
    assert not make(kinds=["before"]).act()["is_unfinished"]


def test_an_empty_marker_counts_and_its_removal_is_offered() -> None:
    MARKER.parent.mkdir()
    MARKER.touch()
    removal, again = make().act()["remedies"][1]["commands"]
    assert (removal, again["again"]) == ({"machine": "es1", "shell": f"rm {MARKER.absolute()}"}, True)
    assert hooks.build_removal(MagicMock(is_on_windows=True), "c:\\my es").line == "Remove-Item 'c:\\my es'"


def test_a_marker_that_cannot_be_written_fails_the_task() -> None:
    action = make(state="begun")
    action.run_module = lambda _params: {"failed": True}
    assert action.act() == {"failed": True}


def test_a_dry_run_on_windows_only_reads_the_marker() -> None:
    host = SimpleNamespace(check_mode=True, read=lambda _path: None)
    for state in ("begun", "finished"):
        assert not run_on_windows(host, state)["changed"]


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
    after = make(names, state="begun").act()["files"]["after"]
    make(names, state="finished", after=after).act()


def test_other_hooks_neither_resume_nor_clear_those_that_were_left() -> None:
    (undrain,) = write_hooks(balancer="undrain")
    make([undrain], state="begun").act()
    result = make().act()
    assert not result["is_unfinished"]
    assert f"has not finished the 'after' hooks {undrain}" in result["warnings"][0]
    take_turn(["hook.yml"])
    assert make([undrain]).act()["is_unfinished"]
    take_turn([undrain])
    assert not MARKER.exists()


def test_a_part_of_the_hooks_clears_only_itself() -> None:
    (undrain,) = write_hooks(balancer="undrain")
    make(["hook.yml", undrain], state="begun").act()
    assert make().act()["is_unfinished"]
    take_turn(["./hook.yml"])
    assert not make().act()["is_unfinished"]
    assert make([undrain]).act()["is_unfinished"]


def test_a_file_of_the_same_name_counts_only_if_it_can_be_the_same_hook() -> None:
    first, copy, other = write_hooks(first="undrain", copy="undrain", other="notify")
    make([first], state="begun").act()
    take_turn([other])
    assert MARKER.exists()
    take_turn([copy])
    assert not MARKER.exists()
    make([first], state="begun").act()
    Path(first).unlink()  # as on another controller
    take_turn([other])
    assert not MARKER.exists()


@pytest.mark.parametrize("text", ["me@old:42\n", 'me@old:42:{"after": ["a', 'me@old:42:{"after": 7}'])
def test_any_hooks_finish_a_marker_that_names_none(text: str) -> None:
    MARKER.parent.mkdir()
    MARKER.write_text(text)
    result = make().act()
    assert (result["is_unfinished"], result["can_defer"], result.get("warnings")) == (True, False, None)
    make(state="finished", after=result["files"]["after"]).act()
    assert not MARKER.exists()


def test_release_2_7_finds_the_run_in_a_new_marker() -> None:
    """That release strips the content, and matches it against this pattern."""
    line = hook_marker.encode(hook_marker.Marker("me@here:42", ["/a@b:7\n.yml"], True)).decode().strip()
    found = re.fullmatch(r"[^@]*@(?P<controller>[^:]+):(?P<pid>\d+)(?::.*)?", line)
    assert found
    assert found.groups() == ("here", "42")


def test_hooks_wait_for_the_turn_only_after_a_failed_before_hook() -> None:
    make(state="begun", has_before_failed=True).act()
    assert make().act()["can_defer"]
    assert not make(has_turn=False).act()["can_defer"]
    assert not make(may_pause=True).act()["can_defer"]
    make(state="begun").act()
    assert not make().act()["can_defer"]
