# SPDX-License-Identifier: GPL-3.0-or-later
"""Which destructive work the steps of a restore order from a host, and when they order none. The hosts only record."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.es_restore_step import choose_coordinator
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import coordinator
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.planner import Refusal
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.run import RestoreRun
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_transfers import RestoreTransfers

HOSTS, GIB = ("es1", "es2"), 1024**3
BACKUP, HISTORY = "20261218T000000Z-es1-database", "b@20261219T000000Z"
PACKED = Blueprint(BACKUP, "orders", "26.1.0", "one", {"writer.chk": 900}).pack()
LIMITED = {"hosts": HOSTS[:1], "other_hosts": HOSTS[1:]}


class Restore:
    """A run that has looked at two hosts. ``answers``: the results of modules, by name. ``calls``: their arguments."""

    def __init__(self, folder: Path, **asked: t.Any) -> None:
        asked = {"hosts": HOSTS, "source_cluster": "orders", "backup": BACKUP, "stop_cluster": "orders", **asked}
        self.request, self.state = RestoreRequest("orders", fetch_directory=str(folder), **asked), RunState(str(folder))
        node = {"name": "db", "options": {"Db": "/data"}, "config": "/db.yaml", "environment": {}, "service": "db"}
        host = {"platform": "linux", "manager": None, "software": {"home": "/"}, "nodes": [node], "config_dir": "/"}
        self.cluster: t.Any = {"version": "26.1.0", "cluster": {}, "hosts": dict.fromkeys(HOSTS, host)}
        self.gossip: Result | None = {"members": [], "has_quorum": True, "can_lose": 1}
        found = {"name": BACKUP, "machines": ["es1"], "is_away": False, "problems": []}
        self.answers: dict[str, t.Any] = {"es_backup_info": {"backups": []}, "es_backup_find": found}
        self.calls: list[Result] = []
        self.seen: Result = {}
        for name in self.request.hosts:
            self.step("look", name)

    def run(self, _host: str, module: str, arguments: Result, *, check: bool = False) -> Result:
        self.calls.append({"module": module, "check": check, **arguments})
        answer = self.answers.get(module, {})
        if isinstance(answer, Exception):
            raise answer
        return {"changed": True, **answer}

    def show(self, _line: str) -> None:
        pass

    def read_gossip(self) -> t.Any:
        return self.gossip

    def read_nodes(self) -> t.Any:
        return self.seen

    def open(self, host: str = "es1") -> RestoreRun:
        return RestoreRun(self.request, self.cluster, host, self, self.state, "")

    def step(self, name: str, host: str = "es1") -> Result:
        self.calls.clear()
        run = self.open(host)
        self.warnings = run.warnings
        return choose_coordinator(run)(run, RestoreTransfers(run, mock.Mock()), self).run_step(name)

    def report(self, host: str, **facts: object) -> None:
        with self.open(host).update_report() as report:
            vars(report).update(facts)

    def draft(self, **decided: t.Any) -> None:
        self.open().store_plan(RestorePlan(HISTORY, **{"backup": BACKUP, **decided}))
        for host in self.request.hosts:
            self.report(host, blueprint=PACKED)

    def approve(self, **decided: t.Any) -> None:
        self.draft(is_approved=True, **decided)

    def list_orders(self, step: str, host: str = "es1") -> list[str]:
        """Run a step, and return the states and the switches with which it has called es_restore."""
        self.step(step, host)
        orders = []
        for call in self.calls:
            if call["module"] == "es_restore":
                switches = {**(call.get("delta") or {}), "outvote": call.get("outvote"), "check": call["check"]}
                orders += [call["state"], *(name for name, value in switches.items() if value is True)]
        return [word for word in orders if word not in ("is_local", "is_staged")]


@pytest.mark.parametrize("step", coordinator.EXECUTING_STEPS)
def test_a_dry_run_executes_nothing(tmp_path: Path, step: str) -> None:
    restore = Restore(tmp_path, is_dry_run=True)
    restore.draft()
    restore.step("approve")
    with pytest.raises(ServiceError, match="no approved plan"):
        restore.step(step)
    assert not restore.calls


@pytest.mark.parametrize(
    ("asked", "reason"),
    [({"restore_discard": "true"}, "restore_discard is true"), ({**LIMITED, "until": "5"}, "all later events")],
)
def test_a_wrong_request_gets_no_plan(tmp_path: Path, asked: Result, reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        Restore(tmp_path, **asked).step("decide")


def test_a_backup_with_problems_is_refused_unless_only_the_exchange_is_left(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    restore.answers["es_backup_find"]["problems"] = [
        {"code": "backup-failed", "text": "bad", "hint": "", "subject": ""}
    ]
    with pytest.raises(Refusal):
        restore.step("decide")
    begun = f"{BACKUP}@20261219T000000Z"
    restore.seen = {"es1/db": {"restore": begun}}
    restore.answers["es_restore"] = {"staged": {"purpose": BACKUP, "history": begun, "shared": 0}, "clock": "2030"}
    restore.step("look")
    decided = restore.step("decide")
    assert (decided["history"], decided["stages"], decided["replaces"]) == (begun, False, True)


def test_a_restore_is_named_by_the_clocks_of_the_hosts(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    restore.answers["es_restore"] = {"clock": "20300101T000000Z"}
    assert restore.list_orders("look") == ["checked"]
    assert restore.step("decide")["history"] == f"{BACKUP}@20300101T000000Z"


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_only_a_real_run_downloads_a_backup(tmp_path: Path, is_dry_run: bool) -> None:
    restore = Restore(tmp_path, is_dry_run=is_dry_run, receive_command="get")
    restore.answers["es_backup_find"] |= {"is_away": True, "machines": []}
    assert restore.step("decide")["having"] == ([] if is_dry_run else ["es1"])
    assert [call["module"] for call in restore.calls].count("es_backup_receive") == (not is_dry_run)


@pytest.mark.parametrize("has_other_source", [False, True])
def test_a_plan_without_a_usable_source_is_refused(tmp_path: Path, has_other_source: bool) -> None:
    restore = Restore(tmp_path)
    restore.draft()
    restore.report("es1", blueprint="", source_errors=["es1: is corrupt"])
    if has_other_source:
        assert "Not used: es1: is corrupt" in restore.step("approve")["lines"]
    else:
        restore.report("es2", blueprint="")
        with pytest.raises(ServiceError, match="No usable source"):
            restore.step("approve")
    assert restore.open().plan.is_approved == has_other_source


@pytest.mark.parametrize("discard", ["", "orders"])
def test_only_the_host_that_lacks_space_is_to_delete_its_data_and_only_with_consent(
    tmp_path: Path, discard: str
) -> None:
    restore = Restore(tmp_path, restore_discard=discard)
    restore.draft()
    for host, free in zip(HOSTS, (9 * GIB, GIB)):
        use = {"path": "/data", "device": "1", "free": free, "needed": GIB, "old": GIB, "abandoned": 0}
        cost = dict.fromkeys(("keep", "read", "transfer", "indexed", "rebuild"), 0)
        restore.answers["es_restore"] = {"cost": {**cost, "position": 900, "disks": [use]}}
        assert restore.list_orders("measure", host) == ["copied", "verify", "check"]
    if not discard:
        with pytest.raises(Refusal, match="do not fit"):
            restore.step("approve")
        return
    approved = restore.step("approve")
    assert approved["discards"] == ["es2"]
    assert "on es2 are DELETED" in approved["lines"][-1]
    assert [restore.list_orders("discard", host) for host in HOSTS] == [[], ["copied", "verify", "discard"]]


@pytest.mark.parametrize(
    ("decided", "orders"),
    [
        ({}, ["verify"]),
        ({"backup": ""}, []),
        ({"delete_data_on": ["es2"], "delete_index_on": ["es2"]}, ["verify"]),
        ({"delete_data_on": ["es1"]}, ["verify", "only_kept"]),
        ({"delete_index_on": ["es1"]}, ["verify", "discard_index"]),
    ],
)
def test_no_running_node_is_told_to_delete_its_data(tmp_path: Path, decided: Result, orders: list[str]) -> None:
    restore = Restore(tmp_path)
    restore.approve(**decided)
    for step in ("stage", "receive"):
        assert restore.list_orders(step) == ["copied", *orders]


@pytest.mark.parametrize("lost", [(), ("es3",)])
def test_lost_hosts_are_outvoted(tmp_path: Path, lost: t.Sequence[str]) -> None:
    restore = Restore(tmp_path, lost_hosts=lost)
    restore.approve()
    assert restore.list_orders("abandon") == []
    assert restore.list_orders("replace") == ["restored", *(["outvote"] if lost else [])]
    assert (restore.calls[0]["history"], restore.calls[0]["backup"]) == (HISTORY, BACKUP)


@pytest.mark.parametrize("code", ["restore-corrupt", "restore-space"])
def test_if_one_host_cannot_stage_its_files_no_other_gives_up_its_data(tmp_path: Path, code: str) -> None:
    restore = Restore(tmp_path)
    restore.approve(delete_data_on=HOSTS)
    restore.answers["es_restore"] = ModuleFailed({"msg": "it cannot", "codes": [code]})
    assert restore.step("stage", "es2")["waits"]
    del restore.answers["es_restore"]
    for step in ("discard", "replace"):
        with pytest.raises(ModuleFailed, match="still have their old data: it cannot"):
            restore.step(step)
        assert not restore.calls
    assert restore.list_orders("receive") == []
    assert restore.list_orders("abandon") == ["copied", "abandon"]
    assert restore.step("abandon")["failed"]


@pytest.mark.parametrize(("is_resumed", "code"), [(True, "restore-corrupt"), (False, "other")])
def test_staged_files_that_may_be_needed_are_not_abandoned(tmp_path: Path, is_resumed: bool, code: str) -> None:
    restore = Restore(tmp_path)
    restore.approve(is_resumed=is_resumed)
    restore.answers["es_restore"] = ModuleFailed({"msg": "it cannot", "codes": [code]})
    with pytest.raises(ModuleFailed):
        restore.step("stage")
    assert restore.list_orders("abandon") == []


@pytest.mark.parametrize(
    ("step", "host"), [("abandon", "es1"), ("abandon", "es2"), ("finish", "es1"), ("finish", "es2")]
)
def test_the_first_host_deletes_the_relayed_files_and_no_backup(tmp_path: Path, step: str, host: str) -> None:
    restore = Restore(tmp_path)
    restore.approve()
    restore.report("es1", refusal={"msg": "it cannot"})
    for name in (".unfinished-restore", BACKUP):
        (tmp_path / "orders" / name).mkdir(parents=True)
    restore.step(step, host)
    assert (tmp_path / "orders/.unfinished-restore").exists() == (host == "es2")
    assert (tmp_path / "orders" / BACKUP).exists()


def test_a_restore_of_some_hosts_does_not_end_an_unfinished_one_of_the_cluster(tmp_path: Path) -> None:
    restore = Restore(tmp_path, **LIMITED)
    restore.approve()
    assert restore.list_orders("finish") == []
    restore.request = dataclasses.replace(restore.request, other_hosts=())
    assert restore.list_orders("finish") == ["finished"]


@pytest.mark.parametrize(("again", "must_replace"), [("orders", False), ("orders", True), ("", False)])
def test_a_repetition_that_has_replaced_nothing_is_no_success(tmp_path: Path, again: str, must_replace: bool) -> None:
    restore = Restore(tmp_path, restore_again=again)
    restore.approve(must_replace=must_replace)
    if again and not must_replace:
        with pytest.raises(Refusal, match="only finished the interrupted restore"):
            restore.step("finish")
    else:
        assert restore.step("finish")["changed"]


@pytest.mark.parametrize(
    ("asked", "removes"),
    [({}, False), ({"until": "5"}, False), ({"clone_of": "shop"}, False), ({"clone_of": "shop", "until": "5"}, True)],
)
def test_derived_backups_are_removed_only_by_the_run_that_has_needed_them(
    tmp_path: Path, asked: Result, removes: bool
) -> None:
    restore = Restore(tmp_path, **asked)
    restore.approve()
    restore.step("finish")
    removals = [(call["cluster"], call["target"]) for call in restore.calls if call.get("step") == "remove"]
    assert removals == ([("shop", "orders")] if removes else [])


@pytest.mark.parametrize(
    ("review", "orders"), [(None, []), ({"replaced": ["/data/old"]}, []), ({"replaced": [""]}, ["finished"])]
)
def test_old_data_are_tidied_only_if_they_are_known_to_have_no_log(
    tmp_path: Path, review: Result | None, orders: list[str]
) -> None:
    restore = Restore(tmp_path)
    restore.approve()
    restore.report("es1", review=review)
    assert restore.list_orders("tidy") == orders


def test_old_data_that_cannot_be_reviewed_are_not_tidied(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    restore.approve()
    restore.answers["es_cut"] = ModuleFailed({"msg": "unreadable"})
    restore.step("review")
    assert restore.list_orders("tidy") == []


@pytest.mark.parametrize(("name", "removals"), [(BACKUP, []), ("20261218T000000Z-cut-900-e-for-orders", ["orders"])])
def test_a_restore_to_a_point_removes_only_derived_backups_of_its_own_cluster(
    tmp_path: Path, name: str, removals: list[str]
) -> None:
    restore = Restore(tmp_path, until="5")
    restore.approve()
    restore.report("es1", backups=[{"name": name}])
    restore.step("finish")
    assert [call["cluster"] for call in restore.calls if call.get("step") == "remove"] == removals
