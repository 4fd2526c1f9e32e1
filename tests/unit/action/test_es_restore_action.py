# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller halves of es_restore, es_cut and es_clone copy and delete, and that a dry run does neither."""

from __future__ import annotations

import os
import shutil
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.action.internal import es_clone, es_cut, es_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import action as base
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import restore
from tests.doubles.database import back_up
from tests.doubles.timed_node import Node
from tests.unit.module_utils.recovery.restore.steps.test_coordinator import Restore

Result = dict[str, t.Any]
NAME, CLUSTER = "1-es2-database", {"name": "orders", "endpoints": ["127.0.0.1:9"]}


class Machine(transfer.Controller):
    def has(self, path: str) -> bool:
        return os.path.exists(path)


class Play:
    """Backups in the directories controller and host. ``sent``: the arguments of a module that returns ``result``."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.node, self.shown = folder, Node(folder), list[str]()
        self.result: Result = {"changed": False}
        self.sent: Result | None = None
        self.variables: Result = {"inventory_hostname": "es1", "ansible_play_hosts": ["es1", "es2"]}

    def back_up(self, place: str, time: str = "1") -> None:
        self.node.write_until(2)
        back_up(self.node.db, self.folder / place, time)

    def list_backups(self, place: str) -> list[str]:
        return sorted(path.name for path in self.folder.glob(f"{place}/orders/[!.]*"))

    def prepare(self, plugin: t.Any, *, check: bool = False, **given: object) -> t.Any:
        arguments = {
            "path": str(self.folder / "host"),
            "fetch": str(self.folder / "controller"),
            "version": "3.4.0",
            **given,
        }
        action = object.__new__(type("Action", (plugin.ActionModule,), {"is_on_windows": False}))
        action._task = SimpleNamespace(args=arguments, check_mode=check, async_val=0)
        action._templar, action.variables, self.sent = None, self.variables, None
        action._find_needle = lambda _directory, path: path
        action.read_arguments = lambda spec, **_rules: {
            **{name: it.get("default") for name, it in spec.items()},
            **arguments,
        }

        def run_module(**_how: object) -> Result:
            self.sent = arguments
            return dict(self.result)

        action.run_module = run_module
        return action

    def restore(self, **given: t.Any) -> t.Any:
        return self.prepare(
            es_restore, **{"cluster": CLUSTER, "data": str(self.node.db), "backup": NAME, **given}
        ).act()

    def cut(self, step: str, **given: t.Any) -> t.Any:
        return self.prepare(
            es_cut, step=step, cluster="orders", target="orders", data=[str(self.node.db)], registered="it", **given
        ).act()


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    found = Play(tmp_path)
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(transfer, "Machine", lambda _action: Machine())
    monkeypatch.setattr(transfer, "reach", lambda _action, host: Machine() if host == "es2" else None)
    for module in (base, es_restore, es_cut, transfer):
        monkeypatch.setattr(module, "show", found.shown.append)
    return found


def test_a_backup_of_the_controller_is_sent_once_before_the_module_runs(play: Play) -> None:
    assert (play.restore(), bool(play.sent)) == (play.result, True)
    play.back_up("controller")
    assert (play.restore(check=True)["position"], play.sent) == (play.node.ends[2], None)
    play.restore(fetch=None)
    assert play.list_backups("host") == []
    play.restore()
    assert (play.list_backups("host"), bool(play.sent)) == ([NAME], True)
    assert play.restore(check=True) == play.result


def test_fetching_a_backup_for_a_restore_deletes_no_other(play: Play) -> None:
    play.back_up("controller", "0")
    play.back_up("host")
    assert play.restore(state="fetched", backup="") == play.result
    assert [play.restore(state="fetched", check=check)["changed"] for check in (True, False)] == [True, True]
    shutil.rmtree(play.folder / "host")
    assert (play.restore(state="fetched"), play.sent) == ({"changed": False}, None)
    assert play.list_backups("controller") == ["0-es2-database", NAME]


def test_a_backup_counts_as_received_only_when_the_host_has_it(play: Play) -> None:
    play.back_up("peer")
    runs_in_order = [
        ("es2", True, False, False),
        ("es3", False, False, False),
        ("es2", False, True, True),
        ("es3", False, False, True),
    ]
    for host, check, changed, received in runs_in_order:
        result = play.restore(state="received", origin={"host": host, "path": str(play.folder / "peer")}, check=check)
        assert (result, play.list_backups("host")) == ({"changed": changed, "received": received}, [NAME] * received)


def test_only_the_replacement_of_a_configured_node_needs_the_hold(play: Play) -> None:
    runs.note_hold("es1", "db", "me")
    for given, owner in (({"config": "/c"}, "me"), ({"config": "/c", "state": "copied"}, None), ({}, None)):
        play.restore(**given)
        assert (play.sent or {}).get("hold_owner") == owner


def test_the_operator_learns_where_the_old_data_are(play: Play) -> None:
    for changed, more in (
        (True, {}),
        (False, {"previous": ""}),
        (True, {"previous": ""}),
        (True, {"previous": "/old"}),
    ):
        play.result = {"changed": changed, "position": 5, **more}
        play.restore()
    assert [line.split()[-1] for line in play.shown] == ["5", "/old"]


def test_both_platforms_get_the_ca_and_windows_restores_only_when_asked(
    play: Play, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(base.tls, "read_ca_certificates", lambda _path: "PEM")
    monkeypatch.setattr(restore, "restore_node", lambda _host, params: {"restored": params["cluster"]["tls"]["ca"]})
    cluster = {**CLUSTER, "tls": {"ca": "ca.crt"}}
    play.restore(cluster=cluster)
    assert (play.sent or {})["cluster"]["tls"] == {"ca": "PEM"}
    for state, restored in (("received", None), ("fetched", None), ("restored", "PEM")):
        action = play.prepare(
            es_restore, cluster=cluster, state=state, backup=NAME, data="D:\\db", path="D:\\b", check=True
        )
        assert action.on_windows(None).get("restored") == restored


def test_a_cut_of_a_fetched_backup_is_sent_to_the_host_and_removed_by_the_first(play: Play) -> None:
    play.back_up("controller")
    survey = {"survey": {"offers": [], "unread": [], "ambiguous": [], "histories": []}, "nodes": []}
    play.variables["hostvars"] = {"es1": {"it": survey}, "es2": {}}
    offer = play.cut("choose", until=str(play.node.ends[1]))["offer"]
    assert play.cut("derive", offer={**offer, "machine": "es1"}) == play.result
    name = play.cut("derive", offer=offer, check=True)["backup"]
    assert (play.list_backups("controller"), play.sent) == ([NAME], None)
    play.cut("derive", offer=offer)
    assert play.list_backups("host") == [name]
    for host, step, more in (
        ("es2", "remove", {}),
        ("es1", "survey", {}),
        ("es1", "remove", {"fetch": None}),
        ("es1", "remove", {"check": True}),
    ):
        play.variables["inventory_hostname"] = host
        play.cut(step, **more)
        assert name in play.list_backups("controller")
    assert (play.cut("remove")["changed"], play.list_backups("controller")) == (True, [NAME])
    play.result = {"changed": True}
    assert play.cut("remove")["changed"]


def test_spans_are_listed_only_if_a_host_can_cut_logs(play: Play) -> None:
    play.variables["hostvars"] = {"es1": {}, "es2": {}}
    assert "spans" not in play.cut("show_spans")
    span = {"database": "one", "after": 1, "until": 2}
    play.variables["hostvars"]["es2"]["it"] = {"spans": [span]}
    assert play.cut("show_spans", fetch=None)["spans"] == [span]


def test_a_wrong_point_reaches_no_host(play: Play) -> None:
    with pytest.raises(ConfigError, match="restore_until"):
        play.cut("survey", until="noon")


def test_a_clone_checks_its_passwords_and_keeps_its_blueprint_for_the_restore(play: Play) -> None:
    task: Result = {"cluster": {"name": "staging"}, "source": "orders", "options": {"Db": "/data"}}
    with pytest.raises(ConfigError, match="password as a string"):
        play.prepare(es_clone, **task, password=True).act()
    run = Restore(play.folder, clone_copy="1-clone").open()
    run.state = es_clone.open_run_state()
    for more, staged in (({}, {}), ({"blueprint": "packed"}, {"es1": "packed"})):
        play.result = {"changed": True, **more}
        assert (play.prepare(es_clone, **task).act(), run.read_staged_clone()) == ({"changed": True}, staged)
