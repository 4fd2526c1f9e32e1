# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade whose new version fails, or is another one, does not stay: what comes back, and what is said."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.service import defined_task, task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining.upgrade import (
    Disk,
    Rollback,
    StagedFiles,
    Upgrade,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.request import ServiceOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import Readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.rejoin import OthersAway
from tests.doubles.waited_time import WaitedTime

EFFECTIVE = layers.effective(option_set("database", "4.1.4"), file="ExtIp: 127.0.0.1\n", environment={}, arguments=[])


class Steps:
    """Notes what is done to a service; ``fails``: the steps that end in an error."""

    def __init__(self, name, log, *, fails=(), says="4.1.4.0", lacks="", loops=""):
        self._name, self._log, self._fails, self._loops = name, log, fails, loops
        self.running = SimpleNamespace(
            definition=SimpleNamespace(name="es", kind="database", program="/bin/sh", timeout_s=0.0),
            effective=None,
            provider=None,
            node_commands=[],
            options=SimpleNamespace(version="4.1.4"),
            list_planned_nodes=lambda: [place.make_place(EFFECTIVE, "/etc/es.yaml")],
            inspect=lambda _node: Readiness(lacks, {"url": "http://x/info", "version": says}),
        )

    def _step(self, step):
        self._log.append(f"{self._name} {step}")
        if step in self._fails:
            raise ServiceError(f"no {step}")

    def install(self, _result, *, present, **_more):
        self._step("install" if present else "remove")

    def start(self, _result):
        self._step("start")

    def stop(self, _result):
        self._step("stop")

    def measure_work(self):
        return 0.0

    def check_crash_loop(self):
        return self._loops


class Noted(Steps, Upgrade):
    """The new version."""

    def __init__(self, log, previous, files, *, revive, given=None, **steps):
        Steps.__init__(self, "new", log, **steps)
        Upgrade.__init__(self, self.running, previous, files, revive=revive, **given or {})


@pytest.fixture
def log():
    return []


@pytest.fixture
def upgrade(log, monkeypatch):
    def upgrade(*, revive=True, previous=(), back="", lost="", master="", needed=False, **new):
        files = SimpleNamespace(
            start="4.0.3", end="4.1.4", forward=lambda: log.append("forward"), back=lambda: log.append("back")
        )

        def wait_until_back(problem, _work):
            log.append("wait")
            if back:
                raise back if isinstance(back, ServiceError) else ServiceError(back)
            return {"state": problem()}

        def keep():
            log.append("keep")
            if needed:
                raise ServiceError("not stopped: no write would be acknowledged", codes=["no-majority"])

        monkeypatch.setattr(server_traits, "describe_rollback_loss", lambda _start, _end: lost)
        permitted = SimpleNamespace(
            renew=lambda: None,
            wait_until_back=wait_until_back,
            keep=keep,
            find_leader_version=lambda: master,
        )
        result = ServiceOutcome()
        made = Noted(log, Steps("old", log, fails=previous), files, revive=revive, **new)
        made.begin(result, permitted)
        return result

    return upgrade


FORWARD = ["forward", "new install", "new start"]
BACK = ["keep", "new stop", "back", "old install", "old start", "wait"]


@pytest.mark.parametrize("says", ["4.1.4", "4.1.4.0", "4.1.4-hotfix1", ""])
def test_a_version_that_works_stays(upgrade, log, says):
    assert upgrade(says=says).seen == {"state": ""}
    assert log == [*FORWARD, "wait"]


@pytest.mark.parametrize(
    ("given", "why"),
    [
        pytest.param({"fails": ["start"]}, "no start", id="does not start"),
        pytest.param({"lacks": "it is silent", "loops": "it ends again"}, "it ends again", id="goes on ending"),
        pytest.param({"lacks": "connection refused"}, "connection refused. Read its log", id="does not answer"),
        pytest.param({"says": "4.1.3.0"}, "it answers as 4.1.3.0.*Install 4.1.4, or set", id="is an earlier version"),
        pytest.param({"says": "4.1.40.0"}, "it answers as 4.1.40.0", id="is another version"),
    ],
)
def test_a_version_that_fails_or_is_another_one_is_taken_back(upgrade, log, given, why):
    with pytest.raises(ServiceError, match=rf"^es, 4.0.3 -> 4.1.4: 4.1.4 failed: .*{why}.*4.0.3 runs again"):
        upgrade(**given)
    assert log == [*FORWARD, *BACK]


def test_a_node_that_does_not_come_back_into_the_cluster_is_taken_back(upgrade, log):
    with pytest.raises(ServiceError, match=r"And 4\.0\.3 does not come back: no quorum"):
        upgrade(back="no quorum")
    assert log == [*FORWARD, "wait", *BACK]


@pytest.mark.parametrize("revive", [True, False])
def test_the_failure_of_another_node_causes_no_rollback(upgrade, log, revive):
    with pytest.raises(ServiceError, match=r"n3 is away\. 4\.1\.4 has not failed, and was not rolled back"):
        upgrade(back=OthersAway("n3 is away"), revive=revive)
    assert log == [*FORWARD, "wait"]


@pytest.mark.parametrize("revive", [True, False])
def test_a_rollback_stops_no_node_that_the_quorum_needs(upgrade, log, revive):
    with pytest.raises(ServiceError, match=r"as 4\.1\.3.*rollback was refused.*was left running.*\[no-majority]"):
        upgrade(says="4.1.3.0", needed=True, revive=revive)
    assert log == [*FORWARD, "keep"]


def test_a_rollback_has_worked_although_another_node_is_away(upgrade, log):
    with pytest.raises(ServiceError, match=r"no start.*4\.0\.3 runs again, but n3 is away"):
        upgrade(fails=["start"], back=OthersAway("n3 is away"))
    assert log == [*FORWARD, *BACK]


def test_without_a_way_back_it_stays_stopped_on_the_new_files(upgrade, log):
    with pytest.raises(ServiceError, match=r"is stopped, with the files of 4\.1\.4"):
        upgrade(revive=False, fails=["start"])
    assert log == [*FORWARD, "keep", "new stop"]


@pytest.mark.parametrize(
    ("lost", "master", "is_started", "said"),
    [
        ("positions are lost", "4.1.4.0", False, "with the files of 4.1.4, because .*, and on 4.0.3 positions are"),
        ("positions are lost", "4.0.3.0", True, r"4.0.3 runs again\. Fix"),
        # Without this node there is no quorum, or it is the only one.
        ("positions are lost", "", True, r"4.0.3 runs again\. If a leader .* on 4.0.3 positions are"),
        ("", "4.1.4.0", True, r"4.0.3 runs again\. Fix"),
    ],
)
def test_a_way_back_that_would_lose_what_the_new_master_wrote_is_not_taken(
    upgrade, log, lost, master, is_started, said
):
    with pytest.raises(ServiceError, match=said):
        upgrade(lost=lost, master=master, fails=["start"])
    assert log == [*FORWARD, *(BACK if is_started else ["keep", "new stop"])]


@pytest.mark.parametrize(
    ("given", "why"),
    [
        ({"fails": ["start"], "previous": ["start"]}, "4.0.3 does not come back: no start"),
        ({"fails": ["start", "stop"], "revive": False}, "it does not stop: no stop"),
    ],
)
def test_the_second_error_is_told_with_the_first(upgrade, given, why):
    with pytest.raises(ServiceError, match=rf"4\.1\.4 failed: .*no start.* And {why}.*No other node was stopped"):
        upgrade(**given)


def test_a_node_that_was_rolled_back_is_not_said_to_be_left_running():
    failure = ServiceError("it is silent. It was left running")
    failure.if_stopped = ServiceError("it is silent")
    steps = Rollback("es", "4.0.3", "4.1.4", lambda _permitted: (False, ""), Mock(), Mock())
    with pytest.raises(ServiceError, match=r"4\.1\.4 failed: it is silent\. 4\.0\.3 runs again"):
        steps.take(Mock(), failure)


def test_an_upgrade_needs_its_way_back_unless_it_is_given_up(log):
    old, files = Steps("old", log), SimpleNamespace(start="4.0.3", end="4.1.4")
    Noted(log, old, files, revive=True).prepare(ServiceOutcome(), present=True)
    old.running.definition.program = "/none/4.0.3/eventstored"
    Noted(log, old, files, revive=False).prepare(ServiceOutcome(), present=True)
    with pytest.raises(ServiceError, match=r"/none/4\.0\.3/eventstored: the program of 4\.0\.3 is missing"):
        Noted(log, old, files, revive=True).prepare(ServiceOutcome(), present=True)
    assert log == []


def test_the_way_back_is_to_what_a_node_of_the_previous_version_needs(tmp_path):
    """Up to 5.x, the libraries are next to the executable."""
    config = tmp_path / "database.yaml"
    config.write_text("IntIp: 127.0.0.1\n")
    (tmp_path / "database.yaml.20.10.6").write_text("Insecure: true\nDiscoverViaDns: false\n")
    params = {name: option.get("default") for name, option in task.ARGUMENTS.items()}
    params |= {"name": "es", "kind": "database", "state": "restarted", "provider": "process", "config": str(config)}
    params |= {"version": "20.10.6", "executable": "/opt/20/eventstored", "run_dir": str(tmp_path)}
    given = {"from": "5.0.11", "executable": "/opt/5/eventstored", "arguments": [], "files": [config], "revive": True}
    output = SimpleNamespace(warn=print, hide=lambda _values: None)
    made = defined_task._make_upgrade(ServiceOptions.parse(params), output, given)
    assert made.running.definition.environment == {}
    assert made._previous.running.definition.environment == {"LD_LIBRARY_PATH": "/opt/5"}


def test_check_mode_changes_nothing(upgrade: t.Callable[..., ServiceOutcome], log: list[str]) -> None:
    upgrade(given={"is_dry_run": True})
    assert log == []


def test_the_way_back_of_a_manager_needs_the_program_of_its_nodes(log: list[str]) -> None:
    def prepare(kind: str, options: dict[str, str] | None) -> None:
        old = Steps("old", log)
        old.running.definition.kind, old.running.effective = kind, options and SimpleNamespace(value=options.get)
        Noted(log, old, StagedFiles("4.0.3", "4.1.4", ()), revive=True).prepare(ServiceOutcome(), present=True)

    prepare("manager", None)
    prepare("manager", {"NodeExecutable": ""})
    prepare("database", {"NodeExecutable": "/none"})
    with pytest.raises(ServiceError, match="/none: the program of"):
        prepare("manager", {"NodeExecutable": "/none"})


def test_a_slow_node_gets_the_stall_time_before_a_rollback_and_one_that_keeps_exiting_none(
    upgrade: t.Callable[..., ServiceOutcome], monkeypatch: pytest.MonkeyPatch
) -> None:
    clock, given = WaitedTime(monkeypatch), {"cluster": SimpleNamespace(operation=Operation(), stall_s=10)}
    upgrade(given=given)
    for loops, seconds in (("it exits", 0), ("", 10)):
        with pytest.raises(ServiceError, match="runs again"):
            upgrade(given=given, lacks="it is silent", loops=loops)
        assert clock.now == seconds


def test_a_rollback_that_is_forbidden_is_not_made_for_lack_of_a_leader(
    upgrade: t.Callable[..., ServiceOutcome],
) -> None:
    with pytest.raises(ServiceError, match="It is stopped"):
        upgrade(revive=False, lost="positions are lost", fails=["start"])


# -- the files of both versions ----------------------------------------------------------------------------------------


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "database.yaml"
    path.write_text("old")
    path.chmod(0o640)
    return path


@pytest.fixture
def staged(file):
    return StagedFiles("4.0.3", "4.1.4", (file,))


def stage(file, text="new"):
    file.with_name("database.yaml.4.1.4").write_text(text)


def names(file):
    return {path.name: path.read_text() for path in file.parent.iterdir()}


def test_forward_and_back(file, staged):
    stage(file)
    assert staged.current(file).read_text() == "new"
    staged.forward()
    assert names(file) == {"database.yaml": "new", "database.yaml.4.0.3": "old"}
    assert staged.current(file) == file
    staged.back()
    assert names(file) == {"database.yaml": "old", "database.yaml.4.1.4": "new"}
    staged.forward()
    assert names(file) == {"database.yaml": "new", "database.yaml.4.0.3": "old"}


def test_what_is_staged_again_after_the_switch_does_not_take_the_way_back(file, staged):
    stage(file)
    staged.forward()
    stage(file)
    staged.forward()
    assert names(file) == {"database.yaml": "new", "database.yaml.4.0.3": "old"}


def test_a_second_rollback_does_not_undo_what_was_deployed_since_the_first(file: Path, staged: StagedFiles) -> None:
    stage(file)
    staged.forward()
    staged.back()
    file.write_text("new")  # playbook site deploys the changed options with the old version
    stage(file)
    staged.forward()
    staged.back()
    assert file.read_text() == "new"


@pytest.mark.parametrize(
    "left",
    [
        pytest.param({"": "old", ".4.0.3": "old"}, id="between the copies, or late in a rollback"),
        pytest.param({"": "new", ".4.0.3": "old"}, id="after the switch, or early in a rollback"),
    ],
)
def test_the_run_after_a_killed_one_can_roll_back(file: Path, staged: StagedFiles, left: dict[str, str]) -> None:
    for suffix, text in left.items():
        Path(f"{file}{suffix}").write_text(text)
    stage(file)
    staged.forward()
    staged.back()
    assert (file.read_text(), staged.current(file).read_text()) == ("old", "new")


def test_nothing_staged_nothing_done(file, staged):
    staged.forward()
    staged.back()
    assert names(file) == {"database.yaml": "old"}


def test_the_first_file(file, staged):
    file.unlink()
    stage(file)
    staged.forward()
    assert names(file) == {"database.yaml": "new"}


def test_the_mode_is_the_stricter_one(file, staged):
    stage(file)
    file.with_name("database.yaml.4.1.4").chmod(0o644)
    staged.forward()
    assert file.stat().st_mode & 0o777 == 0o640
    assert file.with_name("database.yaml.4.0.3").stat().st_mode & 0o777 == 0o640


def test_a_directory_in_the_way_is_an_error_with_a_place(file, staged):
    stage(file)
    file.with_name("database.yaml.4.0.3").mkdir()
    with pytest.raises(ServiceError, match=r"database\.yaml"):
        staged.forward()
    assert file.read_text() == "old"


def test_a_change_within_one_version_keeps_the_old_file_too(file: Path) -> None:
    stage(file)
    StagedFiles("4.1.4", "4.1.4", (file,)).forward()
    assert names(file) == {"database.yaml": "new", "database.yaml.before": "old"}


def test_a_file_keeps_its_group_unless_the_node_could_not_read_its_first_secret(file: Path) -> None:
    written = []
    for mode in (0o644, 0o640):
        owners = {
            file: SimpleNamespace(st_mode=mode, st_uid=1, st_gid=2),
            "old": SimpleNamespace(st_mode=0o644, st_uid=3, st_gid=4),
        }
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(os, "stat", owners.get)
            patch.setattr(atomic, "write", lambda *_file, **how: written.append(how))
            Disk().copy(file, "old", owner_of="old")
    assert written == [{"mode": 0o644, "owner": (3, 4)}, {"mode": 0o640, "owner": (3, 2)}]
