# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps of playbook scale do on which host, and when they override the check of the quorum."""

from __future__ import annotations

import functools
import typing as t
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import conversion
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.next_step import Members, NextStep
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import logs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import scale_choice
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import convert, scale
from tests.doubles.steps import make_task
from tests.unit.module_utils.deploy.plan.test_scaling_steps import THREE

HOSTS = list(THREE["hosts"])
TWO = Members(THREE["endpoints"][:2], 3)
RESTART = NextStep("restart", "es2", ["restart es2"], TWO, TWO, hands_over=False)


@pytest.fixture(autouse=True)
def _own_notes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(scale.deploy, "bring", lambda task, **parts: task.run_step("deploy", parts))


def on(host: str = "es1", look: t.Any = None, *, check: bool = False, **variables: object) -> t.Any:
    """Return a task whose modules and calls only succeed. All hosts have the state ``look``."""
    own = {"preflight_look": {"problems": [], "nodes": [], **(look or {})}}
    play = {"ansible_play_hosts": HOSTS, "ansible_play_hosts_all": HOSTS, "hostvars": dict.fromkeys(HOSTS, own)}
    task: t.Any = make_task(
        {"inventory_hostname": host, "preflight_plan": THREE, **play, **own, **variables}, check=check
    )
    gossip: t.Any = {"members": [], "master": None}
    answer = {"ansible_facts": {"es_gossip": gossip}, "directory": "/backups/cluster1/latest"}
    task.run_step, task.call = mock.Mock(side_effect=lambda *_given, **_how: dict(answer)), mock.Mock()
    return task


def test_replace_needs_the_lost_host() -> None:
    with pytest.raises(TaskFailure, match="Set the extra variable lost"):
        scale.require_lost(on())
    scale.require_lost(on(lost="es3"))


def test_staged_files_are_refused() -> None:
    with pytest.raises(TaskFailure, match="waits in staged files"):
        scale.refuse_staged(on(look={"staged_files": ["/etc/database.yaml.staged"]}))
    scale.refuse_staged(on(look={"staged_files": []}))


def test_all_hosts_are_inspected_at_first_and_during_a_conversion(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scale_choice, "list_stale", lambda *_given: ["es2"])
    assert scale.list_stale(on()) == {"hosts": HOSTS, "sets_up": ["repository", "timers"]}
    notes.keep(scale.STEP, RESTART)
    assert scale.list_stale(on()) == {"hosts": ["es2"], "sets_up": []}
    notes.keep(scale.STEP, replace(RESTART, converts=True))
    assert scale.list_stale(on())["hosts"] == HOSTS


def test_a_log_is_read_only_for_a_conversion_and_never_outlasts_it() -> None:
    notes.keep(scale.STEP, replace(RESTART, action="hand-over"))
    for size, log in ((1, {"end": 5}), (3, None)):
        task = on(look={"nodes": [{"name": "database", "cluster_size": size, "running": False}]})
        task.call.return_value.log = {"end": 5}
        scale.read_log(task)
        assert (notes.recall(scale.LOGS.of("es1")), task.call.called) == (log, bool(log))
        assert scale.list_stale(task)["hosts"] == (HOSTS if log else [])


@pytest.mark.parametrize(("check", "confirmed"), [(False, ""), (True, "cluster1")])
@pytest.mark.parametrize(("is_unchecked", "override"), [(False, ""), (True, "cluster1")])
def test_only_a_step_that_was_confirmed_overrides_the_quorum(
    monkeypatch: pytest.MonkeyPatch, check: bool, confirmed: str, is_unchecked: bool, override: str
) -> None:
    monkeypatch.setattr(
        scale_choice, "choose", choose := mock.Mock(return_value=replace(RESTART, is_unchecked=is_unchecked))
    )
    turn: t.Any = scale.choose(on(check=check, lost="es9"))["turn"]
    assert choose.call_args.args[-1] == scale_choice.Typed(["es9"], confirmed, [])
    assert (turn["host"], turn["state"], turn["override"]) == ("es2", "restarted", override)
    assert turn["running"]["cluster"]["endpoints"] == TWO.endpoints


@pytest.mark.parametrize(("first", "expected"), [("es2", [False, True, False]), ("es3", [True, True])])
def test_a_new_host_gets_its_software_once(monkeypatch: pytest.MonkeyPatch, first: str, expected: list[bool]) -> None:
    monkeypatch.setattr(scale.deploy, "bring", bring := mock.Mock())
    notes.keep(scale.STEP, replace(RESTART, host=first, joining=["es3"]))
    scale.try_new_host(on("es3", check=True, ansible_check_mode=False))
    scale.install_early(on("es3"))
    notes.keep(scale.STEP, replace(RESTART, action="start", host="es3"))
    scale.deploy_node(on("es3"))
    assert [call.kwargs.get("has_software", False) for call in bring.call_args_list] == expected
    scale.try_new_host(on("es3", check=True, ansible_check_mode=True))
    assert bring.call_args.kwargs["has_software"]


def test_the_last_start_is_checked_although_an_outage_was_confirmed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scale, "make_plan", lambda *_given: dict(THREE))
    monkeypatch.setattr(scale.deploy_services, "start", start := mock.Mock())
    notes.keep(scale.STEP, replace(RESTART, action=""))
    scale.update_jobs(on(stop_cluster="cluster1"))
    assert start.call_args.args[1].override == ""


def convert_with(action: str, host: str, *others: str, **variables: object) -> list[tuple[str, str, t.Any]]:
    """Take a step of a conversion, and return the host, the name and the arguments of each module and call."""
    notes.keep(scale.STEP, replace(RESTART, action=action, host=host, others=others, converts=True, history="original"))
    done = []
    for each in t.cast("t.Any", convert.list_tasks(on()))["tasks"]:
        for name in each["hosts"]:
            convert.do(task := on(name, **variables), step=each["step"])
            done += [(name, *call.args) for call in task.run_step.call_args_list]
            done += [(name, call.args[0].__name__, call.args[1:]) for call in task.call.call_args_list]
    return done


@pytest.mark.parametrize("is_streamed", [True, False])
def test_the_second_host_gets_a_copy_of_the_single_node_and_no_configuration(
    monkeypatch: pytest.MonkeyPatch, is_streamed: bool
) -> None:
    def stand_in(name: str, task: t.Any, **given: object) -> object:
        return {**task.run_step(name, given), "received": is_streamed}

    for name in ("receive", "fetch", "restore"):
        monkeypatch.setattr(convert.seed, name, functools.partial(stand_in, name))
    installed, saved, *copied = convert_with(
        conversion.SEED, "es2", "es1", eventstore_backup_dir="/backups", eventstore_backup_keep=4
    )
    assert (installed[0], installed[2].get("has_files", False)) == ("es2", False)
    assert (*saved[:2], saved[2]["path"], saved[2]["keep"]) == ("es1", "es_backup", "/backups", 4)
    assert saved[2]["data"] == THREE["hosts"]["es1"]["nodes"][0]["options"]["Db"]
    relayed = [] if is_streamed else [("es1", "fetch")]
    assert [each[:2] for each in copied] == [("es2", "receive"), *relayed, ("es2", "restore")]
    assert {given["backup"] for _host, _name, given in copied} == {"/backups/cluster1/latest"}


def test_the_second_node_is_marked_before_its_start_and_only_the_relayed_copy_goes(tmp_path: Path) -> None:
    for name in (".scale-cluster1", "cluster1"):
        (tmp_path / "fetched" / name).mkdir(parents=True)
    marked, _deployed, started = convert_with(
        conversion.JOIN, "es2", "es1", eventstore_backup_fetch=f"{tmp_path}/fetched"
    )
    assert (marked[:2], marked[2][1], started[2]["state"]) == (("es2", "mark"), "original", "started")
    assert [path.name for path in (tmp_path / "fetched").iterdir()] == ["cluster1"]


def test_the_last_node_runs_alone_only_when_the_others_have_no_data_service_or_file() -> None:
    runs.note_hold("es2", "db", "me")
    done = convert_with(conversion.ISOLATE, "es1", "es2")
    assert [(host, name) for host, name, _given in done] == [
        *(("es2", name) for name in (logs.put_aside.__name__, "es_service", "es_config", "es_config")),
        *(("es1", name) for name in ("deploy", "es_service")),
    ]
    assert done[0][2][0].hold_owner == "me"


@pytest.mark.parametrize(
    ("action", "calls"),
    [
        (conversion.HALT, [("es3", "stopped", "cluster1"), ("es2", "stopped", "cluster1")]),
        (conversion.ENLARGE, [("es1", "restarted", "cluster1")]),
        (conversion.REVIVE, [(host, "started", "") for host in ("es1", "es3", "es2")]),
        (conversion.JOIN, [("es1", "started", "")]),
    ],
)
def test_a_conversion_overrides_the_quorum_only_for_its_stops(action: str, calls: object, tmp_path: Path) -> None:
    done = convert_with(action, "es1", "es3", "es2", stop_cluster="cluster1", eventstore_backup_fetch=str(tmp_path))
    services = [(host, given) for host, name, given in done if name == "es_service"]
    assert [(host, given["state"], given["cluster"]["override"]) for host, given in services] == calls
    assert {(given["cluster"]["hold"], len(given["cluster"]["endpoints"])) for _host, given in services} == {
        ("scale", 2)
    }


def test_the_end_has_the_new_connection_string(monkeypatch: pytest.MonkeyPatch) -> None:
    finish = mock.Mock()
    monkeypatch.setattr(scale.summary, "finish", finish)
    notes.keep(scale.STEP, replace(RESTART, action=""))
    scale.finish(on())
    string, *_notes, advice = finish.call_args.args[1].lines
    assert string.startswith("Clients connect with: ")
    assert advice.startswith("Give applications this string")
