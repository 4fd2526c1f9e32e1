# SPDX-License-Identifier: GPL-3.0-or-later
"""Which destructive work the steps of a restore order from a host, and when they order none. The hosts only record."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import MANIFEST
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import target_choice, undo
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.source_choice import NOT_IN_LOG
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import (
    clone_steps,
    coordinator,
    cut_task,
    node_restore,
    outcome,
    planner,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.backup_search import (
    Found,
    Search,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.cut_task import Comparison
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.node_restore import (
    Look,
    Measurement,
    RestoreOutcome,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.offsite import Offsite
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.planner import Refusal
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import (
    CONTROLLER,
    RestoreRun,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.stored_task import (
    AroundPoint,
    FoundPoint,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_transfers import RestoreTransfers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import restore_host
from tests.doubles.calls import name_arguments

HOSTS, GIB = ("es1", "es2"), 1024**3
BACKUP, HISTORY = "20261218T000000Z-es1-database", "b@20261219T000000Z"
PACKED = Blueprint(BACKUP, "orders", "26.1.0", "one", {"writer.chk": 900}).pack()
LIMITED = {"hosts": HOSTS[:1], "other_hosts": HOSTS[1:]}


EXECUTING_STEPS = ["draft", "stage", "relay", "receive", "abandon", "discard", "replace", "review", "advise"]
EXECUTING_STEPS += ["finish", "tidy", "summarize"]
# What the functions for a host return, unless a test says otherwise.
USUAL: Result = {"look": Look([]), "measure": Measurement(None), "stage": None, "list_scavenged": [], "list_away": []}
USUAL |= {"replace": RestoreOutcome(True, 900), "put": RestoreOutcome(True, 900)}


class Notebook:
    """The notes of one run, in a directory."""

    def __init__(self, folder: Path) -> None:
        self._state = RunState(str(folder))
        self.lock_note = self._state.lock

    def keep(self, note: t.Any, value: object) -> None:
        self._state.store(note.name, value)

    def recall(self, note: t.Any) -> t.Any:
        return self._state.load(note.name)

    def need(self, note: t.Any) -> t.Any:
        return self._state.load(note.name, is_required=True)


class Restore:
    """A run that has looked at two hosts. ``answers``: of the functions, by name. ``calls``: those of the last step."""

    def __init__(self, folder: Path, **asked: t.Any) -> None:
        asked = {"hosts": HOSTS, "source_cluster": "orders", "backup": BACKUP, "stop_cluster": "orders", **asked}
        self.request = RestoreRequest("orders", fetch_directory=str(folder), **asked)
        self.state: t.Any = Notebook(folder)
        node = {"name": "db", "options": {"Db": "/data"}, "config": "/db.yaml", "environment": {}, "service": "db"}
        host = {"platform": "linux", "manager": None, "software": {"home": "/"}, "nodes": [node], "config_dir": "/"}
        self.cluster: t.Any = {"version": "26.1.0", "cluster": {}, "hosts": dict.fromkeys(HOSTS, host)}
        self.gossip: Result | None = {"members": [], "has_quorum": True, "can_lose": 1}
        self.found = Found(BACKUP, ["es1"])
        self.answers: Result = {}
        self.calls: list[Result] = []
        self.seen: Result = {}
        self.host = HOSTS[0]
        for name in self.request.hosts:
            self.step("look", name)

    def call(self, function: t.Any, /, *arguments: object, **keywords: object) -> t.Any:
        return self.answer(self.host, function.__name__, name_arguments(function, *arguments, **keywords))

    def answer(self, _host: str, function: str, arguments: Result) -> t.Any:
        self.calls.append({"function": function, **arguments})
        answer = self.answers.get(function, USUAL.get(function, True))
        if isinstance(answer, Exception):
            raise answer
        return answer

    def show(self, _line: str) -> None:
        pass

    def show_plan(self, _lines: object) -> None:
        pass

    def find_backup(self, search: Search) -> Found:
        self.search = search
        return self.found

    def read_cluster(self) -> t.Any:
        return {"name": "with its CA"}

    def find_hold_owner(self) -> str:
        return "me"

    def read_gossip(self) -> t.Any:
        return self.gossip

    def read_nodes(self) -> t.Any:
        return self.seen

    def open(self, host: str = "es1") -> RestoreRun:
        return RestoreRun(self.request, self.cluster, host, self, self.state, "")

    def coordinate(self, host: str = "es1") -> coordinator.RestoreCoordinator:
        self.calls.clear()
        self.host, run = host, self.open(host)
        self.warnings = run.warnings
        files = mock.Mock()  # those of a Windows host
        files.look.return_value = Look([])
        files.fetch.side_effect = lambda order: self.answer(host, "fetch", {"order": order})
        files.put.side_effect = lambda order, **how: self.answer(host, "put", {"order": order, **how})
        with mock.patch.object(restore_host, "WindowsCopies", return_value=files):
            return restore_host.make_coordinator(mock.Mock(), run)

    def step(self, name: str, host: str = "es1") -> bool:
        return self.coordinate(host).run_step(name)

    @property
    def plan(self) -> RestorePlan:
        return self.open().plan

    def show_approved(self) -> list[str]:
        self.step("approve")
        return self.plan.format_lines()

    @property
    def to_do(self) -> str:
        return " ".join(outcome.build(self.open())["to_do"])

    def report(self, host: str, **facts: object) -> None:
        with self.open(host).update_report() as report:
            vars(report).update(facts)

    def draft(self, **decided: t.Any) -> None:
        self.open().store_plan(RestorePlan(HISTORY, **{"backup": BACKUP, **decided}))
        for host in self.request.hosts:
            self.report(host, blueprint=PACKED)

    def approve(self, **decided: t.Any) -> None:
        self.draft(is_approved=True, **decided)

    def wait_for_files(self) -> None:
        for host in self.request.hosts:
            self.open(host).record_staging(waits=True)

    def list_orders(self, step: str, host: str = "es1") -> list[str]:
        """Run a step, and return the functions of node_restore that it has called, each with its switches."""
        self.step(step, host)
        orders = []
        for call in self.calls:
            if hasattr(node_restore, call["function"]):
                records = [call[name]._asdict() for name in ("order", "source", "mode") if name in call]
                switches = [name for record in records for name, value in record.items() if value is True]
                orders += [call["function"], *switches]
        return [word for word in orders if word != "is_local"]


@pytest.mark.parametrize("step", EXECUTING_STEPS)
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
    restore.found = restore.found._replace(problem=Problem("backup-failed", "bad", ""))
    with pytest.raises(Refusal):
        restore.step("decide")
    begun = f"{BACKUP}@20261219T000000Z"
    restore.seen = {"es1/db": {"restore": begun}}
    restore.answers["look"] = Look([], {"es1/db": {"purpose": BACKUP, "history": begun, "shared": 0}}, "2030")
    restore.step("look")
    restore.step("decide")
    assert (restore.plan.history, restore.plan.must_stage, restore.plan.must_replace) == (begun, False, True)


def test_a_restore_is_named_by_the_clocks_of_the_hosts(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    restore.answers["look"] = Look([], clock="20300101T000000Z")
    assert restore.list_orders("look") == ["look"]
    restore.step("decide")
    assert restore.plan.history == f"{BACKUP}@20300101T000000Z"


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_only_a_real_run_downloads_a_backup(tmp_path: Path, is_dry_run: bool) -> None:
    restore = Restore(tmp_path, is_dry_run=is_dry_run, receive_command="get")
    restore.found = Found(BACKUP, is_away=True)
    restore.step("decide")
    assert list(restore.plan.backup_hosts) == ([] if is_dry_run else ["es1"])
    assert [call["function"] for call in restore.calls].count("with_command") == (not is_dry_run)


@pytest.mark.parametrize("has_other_source", [False, True])
def test_a_plan_without_a_usable_source_is_refused(tmp_path: Path, has_other_source: bool) -> None:
    restore = Restore(tmp_path)
    restore.draft()
    restore.report("es1", blueprint="", source_errors=["es1: is corrupt"])
    if has_other_source:
        assert "Not used: es1: is corrupt" in restore.show_approved()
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
        restore.answers["measure"] = Measurement(t.cast("t.Any", {**cost, "position": 900, "disks": [use]}))
        assert restore.list_orders("measure", host) == ["measure", "verify"]
    if not discard:
        with pytest.raises(Refusal, match="do not fit"):
            restore.step("approve")
        return
    assert "on es2 are DELETED" in restore.show_approved()[-1]
    assert restore.plan.delete_data_on == ("es2",)
    assert [restore.list_orders("discard", host) for host in HOSTS] == [[], ["stage", "verify", "deletes_old_data"]]
    assert restore.calls[0]["order"].hold_owner == "me"


@pytest.mark.parametrize(
    ("decided", "orders"),
    [
        ({}, ["verify"]),
        ({"backup": ""}, []),
        ({"delete_data_on": ["es2"], "delete_index_on": ["es2"]}, ["verify"]),
        ({"delete_data_on": ["es1"]}, ["verify", "only_kept"]),
        ({"delete_index_on": ["es1"]}, ["verify", "deletes_old_index"]),
    ],
)
def test_no_running_node_is_told_to_delete_its_data(tmp_path: Path, decided: Result, orders: list[str]) -> None:
    restore = Restore(tmp_path)
    restore.approve(**decided)
    for step in ("stage", "receive"):
        assert restore.list_orders(step) == ["stage", *orders]
        restore.wait_for_files()


@pytest.mark.parametrize("lost", [(), ("es3",)])
def test_lost_hosts_are_outvoted(tmp_path: Path, lost: t.Sequence[str]) -> None:
    restore = Restore(tmp_path, lost_hosts=lost)
    restore.approve()
    assert restore.list_orders("abandon") == []
    assert restore.list_orders("replace") == ["replace", *(["outvote"] if lost else [])]
    order = restore.calls[0]["order"]
    assert (order.history, order.backup, order.hold_owner, order.cluster) == (
        HISTORY,
        BACKUP,
        "me",
        restore.read_cluster(),
    )


@pytest.mark.parametrize("code", ["restore-corrupt", "restore-space"])
def test_if_one_host_cannot_stage_its_files_no_other_gives_up_its_data(tmp_path: Path, code: str) -> None:
    restore = Restore(tmp_path)
    restore.approve(delete_data_on=HOSTS)
    restore.answers["stage"] = ModuleFailed({"msg": "it cannot", "codes": [code]})
    restore.open().record_staging(waits=False)
    restore.step("stage", "es2")
    assert restore.open().waiting_hosts == ["es2"]
    for step in ("discard", "replace"):
        with pytest.raises(ModuleFailed, match="still have their old data: it cannot"):
            restore.step(step)
        assert not restore.calls
    assert restore.list_orders("receive") == []
    with pytest.raises(ModuleFailed, match="it cannot"):
        restore.step("abandon")
    assert [call["function"] for call in restore.calls] == ["abandon"]


@pytest.mark.parametrize(("is_resumed", "code"), [(True, "restore-corrupt"), (False, "other")])
def test_staged_files_that_may_be_needed_are_not_abandoned(tmp_path: Path, is_resumed: bool, code: str) -> None:
    restore = Restore(tmp_path)
    restore.approve(is_resumed=is_resumed)
    restore.answers["stage"] = ModuleFailed({"msg": "it cannot", "codes": [code]})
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
    with pytest.raises(ModuleFailed) if step == "abandon" else contextlib.nullcontext():
        restore.step(step, host)
    assert (tmp_path / "orders/.unfinished-restore").exists() == (host == "es2")
    assert (tmp_path / "orders" / BACKUP).exists()


def test_a_restore_of_some_hosts_does_not_end_an_unfinished_one_of_the_cluster(tmp_path: Path) -> None:
    restore = Restore(tmp_path, **LIMITED)
    restore.approve()
    assert restore.list_orders("finish") == []
    restore.request = dataclasses.replace(restore.request, other_hosts=())
    assert restore.list_orders("finish") == ["finish"]


@pytest.mark.parametrize(("again", "must_replace"), [("orders", False), ("orders", True), ("", False)])
def test_a_repetition_that_has_replaced_nothing_is_no_success(tmp_path: Path, again: str, must_replace: bool) -> None:
    restore = Restore(tmp_path, restore_again=again)
    restore.approve(must_replace=must_replace)
    if again and not must_replace:
        with pytest.raises(Refusal, match="only finished the interrupted restore"):
            restore.step("finish")
    else:
        assert restore.step("finish")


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
    removals = [(call["query"].cluster, call["query"].target) for call in restore.calls if call["function"] == "remove"]
    assert removals == ([("shop", "orders")] if removes else [])


@pytest.mark.parametrize(
    ("review", "orders"),
    [(None, []), ({"replaced": ["/data/old"]}, []), ({"replaced": [""]}, ["remove_empty_old_data"])],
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
    restore.answers["review"] = ModuleFailed({"msg": "unreadable"})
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
    assert [call["query"].cluster for call in restore.calls if call["function"] == "remove"] == removals


# ----------------------------------------------------------------------------------------------------------------------
# Where the steps of a restore get their files, and what they tell the operator about the loss. No log is read.

LOG, COPY = f"20261218T010000Z-log-900-0123abcd-after-{BACKUP}", "20261219T000000Z-clone"
POINT: Result = {"backup": "", "until": "2026-12-17T12:00:00Z"}
REPOSITORY: Result = {"repository": "/repository"}
COMMANDS: Result = {"list_command": "list", "receive_command": "get"}
DRY_RUN: Result = {"is_dry_run": True}
CLONE: Result = {"clone_of": "shop"}
SECOND_HALF: Result = {**CLONE, "clone_copy": COPY}
OFFER: Result = {"kind": "node", "epoch": "e", "kept": {"end": 900}, "history": "original", "faults": []}
OFFER |= {"is_whole": True, "may_revive": True, "base": "BASE", "base_end": 0, "proposal": 1, "time_before": 1}
STORED: t.Any = {
    "later": [],
    "lines": ["from the repository"],
    "blueprint": PACKED,
    "kept": {"end": 800},
    "is_empty": False,
}
DOWNLOADS = ("from_repository", "with_command")


class Sources(Restore):
    """Hosts of which es2 has the longest log.

    ``having``: the hosts, or CONTROLLER, whose log has the target. ``helpful``: the backup whose download brings it.
    ``code``: of the refusal if no log has it. ``work``: each host and what it was asked to do, in all steps.
    """

    def __init__(self, folder: Path, **asked: t.Any) -> None:
        self.having: list[str] = []
        self.work: list[tuple[str, str]] = []
        self.helpful, self.code = BACKUP, NOT_IN_LOG
        super().__init__(folder, **asked)

    def answer(self, host: str, function: str, arguments: Result) -> t.Any:
        self.work.append((host, function))
        assert len(self.work) < 50, "the steps do not end"
        query: t.Any = arguments.get("query")
        if function in DOWNLOADS and query.backup == self.helpful:
            self.having.append(host)
        nodes = [[1, 2000 if host == "es2" else 1000, f"/data of {host}"]] if host else []
        usual = {
            "survey": {"survey": {"offers": [OFFER] if host in self.having else []}, "nodes": nodes},
            "compare": Comparison(777, [f"dropped from {query and query.data}"], ["deletions"]),
            "list_applied": [f"deletions in the log of {host or 'the controller'}"],
            "describe": blueprint.Described(PACKED, []),
            "describe_stored": STORED,
            "list_stored": {"backups": [{"name": BACKUP}]},
        }
        answer = super().answer(host, function, arguments)
        return answer if function in self.answers else usual.get(function, answer)

    def choose_target(self, logs: Result, _point: object, **_plan: object) -> target_choice.TargetChoice:
        """Take the first log that has the target, as the real choice does among equal ones."""
        for host, found in logs.items():
            for offer in found["survey"]["offers"]:
                source: t.Any = {**offer, "machine": host}
                return target_choice.add_longest_log(logs, source, ["the target"], [])
        raise ServiceError("no log has the point", codes=[self.code])

    def decide(self, stored_log: str = "", **decided: t.Any) -> None:
        self.open().store_plan(RestorePlan(HISTORY, **{"backup": self.request.backup, **decided}))
        if stored_log:
            Offsite(self.open()).provide_backup(Found(stored_log, is_stored=True))

    def walk(self, *steps: str) -> None:
        for step in steps:
            for host in self.request.hosts:
                self.step(step, host)

    def preview(self) -> list[str]:
        self.walk("survey", "describe", "measure")
        return self.show_approved()

    def list_hosts(self, step: str) -> list[str]:
        return [host for host, done in self.work if done == step]

    def list_downloads(self) -> list[tuple[str, str]]:
        calls = [call for call in self.calls if call["function"] in DOWNLOADS]
        return [(call["query"].backup, call.get("command", "repository")) for call in calls]

    def fetch_backup(self) -> None:
        directory = Path(self.request.fetch_directory, "orders", BACKUP)
        directory.mkdir(parents=True)
        (directory / MANIFEST).touch()

    def use_windows(self) -> None:
        for machine in self.cluster["hosts"].values():
            machine["platform"] = "windows"

    def remove_nodes(self, host: str) -> None:
        self.cluster["hosts"][host] = {**self.cluster["hosts"][host], "nodes": []}


Begin = t.Callable[..., Sources]


@pytest.fixture
def begin(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Begin:
    def begin_restore(**asked: t.Any) -> Sources:
        restore = Sources(tmp_path, **asked)
        monkeypatch.setattr(target_choice, "choose_target", restore.choose_target)
        for module, name in ((cut_task, "survey"), (cut_task, "list_applied"), (blueprint, "describe")):

            @functools.wraps(getattr(module, name))
            def read_on_controller(query: t.Any, *_more: object, function: str = name) -> t.Any:
                assert (query.path, query.data) == (str(tmp_path), ())
                return restore.answer(CONTROLLER, function, {"query": query})

            monkeypatch.setattr(module, name, read_on_controller)
        return restore

    return begin_restore


@pytest.mark.parametrize(("asked", "checked"), [(SECOND_HALF, [*HOSTS]), (CLONE, []), (LIMITED, [])])
def test_the_nodes_are_checked_before_all_data_are_replaced(begin: Begin, asked: Result, checked: list[str]) -> None:
    restore = begin(**asked)
    assert [
        host for host in restore.request.hosts if restore.list_orders("look", host) and restore.calls[0]["orders"]
    ] == checked


def test_a_clone_restores_its_copy_and_not_the_backup_with_the_old_passwords(begin: Begin) -> None:
    restore = begin(**CLONE)
    restore.step("decide")
    restore.step("approve")
    restore.request = dataclasses.replace(restore.request, clone_copy=COPY)
    restore.found = Found(COPY)
    restore.walk("look")
    restore.step("decide")
    assert (restore.search.backup, restore.plan.backup, restore.plan.named) == (COPY, COPY, BACKUP)


@pytest.mark.parametrize("step", ["decide", "approve"])
def test_a_clone_does_not_go_on_without_the_notes_of_its_first_half(begin: Begin, step: str) -> None:
    restore = begin(**SECOND_HALF)
    restore.decide()
    with pytest.raises(ServiceError, match="state of this run"):
        restore.step(step)


def test_the_copy_of_a_clone_is_not_cut_again(begin: Begin) -> None:
    restore = begin(**SECOND_HALF, **POINT)
    restore.decide(backup=COPY, backup_hosts=["es2"])
    restore.walk("survey", "describe")
    assert (restore.list_hosts("survey"), restore.list_hosts("describe")) == ([], ["es2"])
    assert (restore.calls[-1]["query"].backup, restore.calls[-1]["query"].until) == (COPY, None)


@pytest.mark.parametrize(
    ("asked", "has_failed", "listed"),
    [
        ({"backup": "latest"}, False, ["away", "stored"]),
        ({"backup": ""}, False, ["away", "stored"]),
        ({**POINT, "backup": "latest"}, False, ["away", "stored"]),
        ({"backup": "latest", "repository": "", "list_command": ""}, False, []),
        (POINT, False, []),
        ({}, False, []),
        ({}, True, ["stored"]),
    ],
)
def test_off_site_storage_is_listed_if_it_may_have_a_newer_or_better_backup(
    begin: Begin, asked: Result, has_failed: bool, listed: list[str]
) -> None:
    restore = begin(**{**REPOSITORY, **COMMANDS, **asked})
    older, newer = ({"name": f"{year}0101T000000Z-es2-database", "failed": False} for year in (2020, 2030))
    restore.report("es2", backups=[older, {"name": BACKUP, "failed": has_failed}, newer])
    restore.step("decide")
    assert [name for name in ("away", "stored") if getattr(restore.search, name) is not None] == listed


def test_a_host_that_does_not_answer_is_not_taken_for_one_without_backups(begin: Begin) -> None:
    restore = begin(**LIMITED)
    restore.found = Found(BACKUP, HOSTS)
    restore.step("decide")
    assert (restore.open().outside_sources, restore.search.hosts) == (["es2"], {"es1": [], "es2": None})


@pytest.mark.parametrize(
    ("asked", "found", "planned", "downloads"),
    [
        ({}, {}, (BACKUP, BACKUP, True), []),
        (DRY_RUN, {"is_away": False}, (BACKUP, "", True), []),
        ({}, {"is_stored": False}, (BACKUP, "", True), [(BACKUP, "get")]),
        (POINT, {}, (BACKUP, "", True), [(BACKUP, "repository")]),
        ({**POINT, **DRY_RUN}, {}, (BACKUP, "", False), []),
        (POINT, {"name": LOG, "searches_all_logs": True}, ("", "", True), []),
        (POINT, {"name": LOG}, (LOG, "", True), [(LOG, "repository")]),
    ],
)
def test_an_off_site_backup_is_restored_whole_only_without_a_point(
    begin: Begin, asked: Result, found: Result, planned: tuple[str, str, bool], downloads: list[tuple[str, str]]
) -> None:
    restore = begin(**REPOSITORY, **COMMANDS, **asked)
    restore.found = restore.found._replace(is_away=True, is_stored=True)._replace(**found)
    restore.answers["find_stored_point"] = AroundPoint()  # it is inside the backup
    restore.step("decide")
    plan = restore.open().plan
    assert ((plan.backup, plan.stored_log, plan.reads_sources), restore.list_downloads()) == (planned, downloads)


def test_a_restore_whose_files_are_staged_needs_no_source_and_still_names_the_fork(begin: Begin) -> None:
    restore, begun = begin(**COMMANDS), f"{BACKUP}@20261219T000000Z"
    restore.found = restore.found._replace(is_away=True)
    restore.seen = {"es1/db": {"restore": begun}}
    restore.report("es1", staged={"es1/db": {"purpose": BACKUP, "history": begun, "shared": 777}})
    restore.report("es2", staged={"es2/db": {"purpose": BACKUP, "history": "other", "shared": 999}})
    restore.work.clear()
    restore.step("decide")
    lines = restore.preview()
    assert [step for _host, step in restore.work] == ["list_away"]
    assert lines == [f"Finishing the interrupted restore {begun}"]
    assert "777" in restore.to_do


GAP = Problem("gap", "the repository has a gap", "").facts()


def survey_without_point(begin: Begin, asked: Result, found: Result) -> Sources:
    """Return a restore whose local logs lack the point. ``found``: what the repository says about the point."""
    restore = begin(**{**POINT, **asked})
    restore.answers |= {
        "find_stored_point": AroundPoint(FoundPoint(**found)),
        "list_away": [BACKUP],
    }
    restore.decide()
    restore.walk("survey")
    return restore


@pytest.mark.parametrize(
    ("asked", "found", "downloads"),
    [
        (COMMANDS, {"exact": LOG}, [(BACKUP, "get")]),
        (REPOSITORY, {"backups": [BACKUP], "problem": GAP}, [(BACKUP, "repository")]),
        ({**REPOSITORY, **COMMANDS}, {"problem": GAP}, [(BACKUP, "get")]),
    ],
)
def test_backups_are_downloaded_until_one_has_the_point(
    begin: Begin, asked: Result, found: Result, downloads: list[tuple[str, str]]
) -> None:
    restore = survey_without_point(begin, asked, found)
    assert restore.step("download")
    assert restore.list_downloads() == downloads
    restore.walk("describe")
    assert list(restore.open().list_sources()) == ["es1"]


@pytest.mark.parametrize(
    ("asked", "code", "found"),
    [
        ({"backup": COPY}, NOT_IN_LOG, {"exact": LOG}),
        ({"until": None, **COMMANDS}, NOT_IN_LOG, {"exact": LOG}),
        ({"until": "before-restore-20261218T000000Z"}, NOT_IN_LOG, {"exact": LOG}),
        ({}, "ambiguous", {"exact": LOG}),
        ({}, NOT_IN_LOG, {}),
    ],
)
def test_the_repository_overrules_neither_a_named_source_nor_another_refusal(
    begin: Begin, asked: Result, code: str, found: Result
) -> None:
    restore = survey_without_point(begin, {**REPOSITORY, **asked}, found)
    restore.code = code
    assert not restore.step("download")
    restore.step("describe", "es2")  # the error is shown only once
    with pytest.raises(ServiceError, match="no log has the point"):
        restore.step("describe")


@pytest.mark.parametrize(
    ("asked", "reason"), [(REPOSITORY, "has a gap"), ({"list_command": "list"}, "set eventstore_backup_receive")]
)
def test_a_point_that_cannot_be_downloaded_is_refused(begin: Begin, asked: Result, reason: str) -> None:
    with pytest.raises(ServiceError, match=reason):
        survey_without_point(begin, asked, {"problem": GAP}).step("download")


@pytest.mark.parametrize("asked", [DRY_RUN, {"stop_cluster": "shop"}])
def test_a_point_is_not_downloaded_without_confirmation(begin: Begin, asked: Result) -> None:
    restore = survey_without_point(begin, {**COMMANDS, **asked}, {})
    restore.step("download")
    assert not restore.list_downloads()
    restore.request = dataclasses.replace(restore.request, is_dry_run=True)
    assert f"{BACKUP} is not downloaded yet" in restore.preview()[0]


def test_the_preview_of_a_stored_log_has_its_warnings_and_the_dropped_events(begin: Begin) -> None:
    asked = {**REPOSITORY, "repository_as_of": "yesterday", "source_cluster": "shop"}
    restore = survey_without_point(begin, asked, {"exact": LOG, "warnings": ["may lack events"]})
    restore.step("download")
    assert {(call["access"].cluster, call["access"].as_of) for call in restore.calls} == {("shop", "yesterday")}
    restore.step("describe", "es2")
    assert restore.calls[0]["kept"] == STORED["kept"]
    lines = restore.preview()
    assert (restore.open().plan.stored_log, restore.open().plan.files) == (LOG, {"the repository": PACKED})
    assert lines == ["from the repository", "may lack events", "dropped from ['/data of es2']", "deletions"]


def test_logs_that_were_not_read_are_not_reported_as_empty(begin: Begin) -> None:
    restore = begin(**REPOSITORY, **LIMITED)
    restore.decide(stored_log=BACKUP)
    restore.fetch_backup()
    restore.walk("describe")
    assert not restore.calls
    assert restore.show_approved() == STORED["lines"]


@pytest.mark.parametrize("asked", [{}, POINT])
@pytest.mark.parametrize(
    ("having", "deletions"),
    [
        (["es1", CONTROLLER, "es2"], "deletions in the log of es1"),
        (["es2"], "deletions"),
        ([CONTROLLER], "deletions in the log of the controller"),
    ],
)
def test_all_hosts_use_one_source_and_the_loss_is_counted_in_the_longest_log(
    begin: Begin, asked: Result, having: list[str], deletions: str
) -> None:
    restore = begin(**asked, **CLONE)
    restore.having = having
    restore.decide(backup_hosts=[] if asked else [host for host in having if host])
    if CONTROLLER in having:
        restore.fetch_backup()
    lines = restore.preview()
    assert lines == ["the target", "dropped from ['/data of es2']", deletions]
    assert [restore.open().read_report(host).source for host in HOSTS] == [{**OFFER, "machine": having[0]}] * 2
    assert (restore.list_hosts("describe"), restore.list_hosts("compare")) == (having, ["es2"])
    assert restore.list_hosts("survey") == ["es1", CONTROLLER, "es2"]
    assert restore.list_hosts("list_applied") == ([] if having == ["es2"] else having[:1])
    assert clone_steps.choose_worker(restore.open()) == (having[0] or "es1")
    to_do = restore.to_do
    assert "777" in to_do
    assert "BASE" in to_do  # whose erased events may return


def test_a_dry_run_without_its_backup_says_that_the_loss_is_unknown(begin: Begin) -> None:
    restore = begin(**DRY_RUN)
    restore.use_windows()
    restore.decide(reads_sources=False, backup_hosts=HOSTS)
    assert "A dry run downloads nothing" in restore.preview()[0]
    assert not restore.list_hosts("put")


@pytest.mark.parametrize(("asked", "checked"), [(DRY_RUN, ["es2"]), ({}, [])])
def test_windows_copies_nothing_before_the_plan_is_approved(begin: Begin, asked: Result, checked: list[str]) -> None:
    restore = begin(**asked)
    restore.use_windows()
    restore.decide(backup_hosts=["es2"])
    assert restore.preview() == ["On Windows, the dropped events are not listed"]
    assert restore.list_hosts("put") == checked


@pytest.mark.parametrize(
    ("asked", "must_replace", "changed"), [(DRY_RUN, True, True), (DRY_RUN, False, False), ({}, True, False)]
)
def test_a_dry_run_reports_whether_data_would_change(
    begin: Begin, asked: Result, must_replace: bool, changed: bool
) -> None:
    restore = begin(**asked)
    restore.decide(must_replace=must_replace, backup_hosts=HOSTS)
    assert (restore.step("measure"), restore.calls) == (changed, [])


@pytest.mark.parametrize(("asked", "warnings"), [({}, ["old passwords"]), (CLONE, [])])
def test_warnings_about_the_backup_reach_the_operator(begin: Begin, asked: Result, warnings: list[str]) -> None:
    restore = begin(**asked)
    restore.draft()
    restore.answers["measure"] = Measurement(None, ["old passwords"])
    restore.step("measure")
    assert restore.warnings == warnings


def test_a_controller_without_room_to_relay_fails_the_plan(begin: Begin, monkeypatch: pytest.MonkeyPatch) -> None:
    restore, require = begin(), mock.Mock(side_effect=ServiceError("no room"))
    monkeypatch.setattr(RestoreTransfers, "require_relay_space", require)
    restore.draft()
    restore.answers["measure"] = Measurement(t.cast("t.Any", {"transfer": 5}))
    with pytest.raises(ServiceError, match="no room"):
        restore.step("measure")
    require.assert_called_once_with(5)


@pytest.mark.parametrize(
    ("full", "worker", "staging", "downloading"), [(["es1"], "es2", ["es2"], []), (HOSTS, "es1", [], ["es1"])]
)
def test_a_clone_is_prepared_without_deleting_data(
    begin: Begin, full: list[str], worker: str, staging: list[str], downloading: list[str]
) -> None:
    restore = begin(**CLONE, **REPOSITORY)
    restore.decide(stored_log=LOG, delete_data_on=full)
    with mock.patch.object(planner, "choose_data_to_delete", lambda _request, plan, _work: plan):
        restore.step("approve")
    assert (clone_steps.choose_worker(restore.open()), bool(clone_steps.describe_draft(restore.open()))) == (
        worker,
        bool(staging),
    )
    restore.walk("draft")
    assert (restore.list_hosts("stage"), restore.list_hosts("from_repository")) == (staging, downloading)
    restore.step("draft")
    assert restore.list_downloads() == [(LOG, "repository")] * len(downloading)


@pytest.mark.parametrize(("asked", "stored", "worker"), [({}, "", "es1"), (POINT, "", ""), ({}, LOG, "")])
def test_a_dry_run_of_a_clone_makes_no_copy(begin: Begin, asked: Result, stored: str, worker: str) -> None:
    restore = begin(**CLONE, **DRY_RUN, **asked)
    restore.decide(stored_log=stored)
    restore.step("approve")
    assert (
        clone_steps.choose_worker(restore.open()),
        clone_steps.describe_draft(restore.open()),
        outcome.build(restore.open())["title"],
    ) == (worker, "", "Clone")


def test_each_windows_host_has_the_backup_before_the_stop(begin: Begin) -> None:
    restore = begin()
    restore.use_windows()
    restore.approve(backup_hosts=["es2"])
    restore.work.clear()
    restore.walk("stage")
    assert restore.open().waiting_hosts == ["es1"]
    restore.walk("relay")
    restore.step("receive")
    assert restore.work == [("es2", "put"), ("es2", "fetch"), ("es1", "put")]
    restore.fetch_backup()
    restore.step("stage")
    assert (restore.open().waiting_hosts, restore.calls[0]["only_copies"]) == ([], True)
    restore.step("replace")
    assert (restore.calls[0]["only_copies"], restore.calls[0]["order"].hold_owner) == (False, "me")


@pytest.mark.parametrize("is_complete", [False, True])
def test_only_a_host_that_could_not_stage_its_files_waits_and_receives(begin: Begin, is_complete: bool) -> None:
    restore = begin(**CLONE)
    restore.approve()
    with mock.patch.object(RestoreTransfers, "stage", return_value=is_complete) as stage:
        assert restore.step("draft")
        restore.step("stage")
        with pytest.raises(ServiceError, match="state of this run"):  # es2 has left no note
            restore.step("receive")
        restore.step("stage", "es2")
        assert restore.open().waiting_hosts == ([] if is_complete else list(HOSTS))
        assert restore.step("receive") != is_complete
    assert [call.kwargs["is_relayed"] for call in stage.call_args_list] == [False] * 3 + [True] * (not is_complete)


@pytest.mark.parametrize(
    ("backup", "is_refused", "is_intact", "code"),
    [
        ("", True, True, "restore-scavenged"),
        ("", False, False, "restore-scavenged"),
        ("", False, True, "restore-corrupt"),
        (BACKUP, False, False, "restore-corrupt"),
    ],
)
def test_a_scavenge_of_the_source_is_told_from_corruption(
    begin: Begin, backup: str, is_refused: bool, is_intact: bool, code: str
) -> None:
    restore, refusal = begin(), {"msg": "it cannot", "codes": ["restore-corrupt"]}
    restore.approve(backup=backup)
    restore.report("es2", refusal=refusal if is_refused else None)
    restore.answers["list_scavenged"] = ["/chunk"]
    with mock.patch.object(RestoreTransfers, "relay", return_value=is_intact) as relay:
        assert restore.list_orders("relay") in ([], ["list_scavenged"])
    assert relay.called != is_refused
    restore.report("es2", refusal=refusal, missed_files={"es1": ["/chunk"]})
    with pytest.raises(ModuleFailed) as failure:
        restore.step("abandon")
    assert failure.value.result["codes"] == [code]


def test_hosts_without_a_log_to_supply_look_for_no_scavenge(begin: Begin) -> None:
    restore = begin()
    restore.approve(backup="")
    restore.report("es1", blueprint="", refusal={"msg": "it cannot"})
    restore.remove_nodes("es2")
    assert [restore.list_orders("relay", host) for host in HOSTS] == [[], []]


@pytest.mark.parametrize(
    ("asked", "is_windows", "reviewed", "advice"),
    [({}, False, ["es2"], "restore_until=old-es2"), (LIMITED, False, [], "nothing to undo"), ({}, True, [], "Windows")],
)
def test_an_undo_is_offered_only_for_old_logs_that_were_read(
    begin: Begin, asked: Result, is_windows: bool, reviewed: list[str], advice: str
) -> None:
    restore = begin(**asked)
    if is_windows:
        restore.use_windows()
    if reviewed:
        restore.remove_nodes("es1")
    restore.approve()
    restore.answers["review"] = {"replaced": ["/old"]}
    restore.walk("review")
    with mock.patch.object(undo, "find", lambda reviews: undo.Undo("-".join(["old", *reviews]))):
        said = restore.coordinate().advise()
    assert (restore.list_hosts("review"), said["title"]) == (reviewed, "Restore")
    assert advice in said["to_do"][-1]


@pytest.mark.parametrize(
    ("asked", "place", "is_kept"),
    [
        ({}, "controller", True),
        ({}, "controller and host", False),
        ({}, "controller of Windows", False),
        ({}, "repository", False),
        (POINT, "controller", False),
        (CLONE, "controller", False),
    ],
)
def test_one_host_keeps_a_restored_backup_that_only_the_controller_has(
    begin: Begin, asked: Result, place: str, is_kept: bool
) -> None:
    restore = begin(**asked)
    restore.remove_nodes("es1")
    restore.approve(backup_hosts=["es1"] if "host" in place else [])
    if "controller" in place:
        restore.fetch_backup()
    if "Windows" in place:
        restore.use_windows()
    with mock.patch.object(RestoreTransfers, "keep_backup", return_value=True):
        assert [restore.step("tidy", host) for host in HOSTS] == [False, is_kept]


def test_a_backup_is_the_source_even_if_no_log_was_surveyed(begin: Begin) -> None:
    restore = begin(**LIMITED)
    restore.decide(backup_hosts=["es1"])
    restore.walk("describe")
    assert list(restore.open().list_sources()) == ["es1"]


def test_the_preview_has_what_only_another_host_has_found(begin: Begin) -> None:
    restore, source = begin(**CLONE), {**OFFER, "machine": "es2"}
    restore.decide(backup_hosts=HOSTS)
    restore.report("es1", comparison=Comparison(1, applied=["some deletions"]))
    restore.report("es2", source=source, target_lines=["the target"], returning_deletions=["all deletions"])
    lines = restore.show_approved()
    assert (lines, restore.plan.source, clone_steps.choose_worker(restore.open())) == (
        ["the target", "all deletions"],
        source,
        "es1",
    )


@pytest.mark.parametrize(("applied", "reading"), [(["deletions"], ["es2"]), ([], [])])
def test_returning_deletions_are_read_where_the_source_is(begin: Begin, applied: list[str], reading: list[str]) -> None:
    restore = begin()
    restore.decide()
    restore.report("es1", source={**OFFER, "machine": "es2"}, comparison=Comparison(1, applied=applied))
    restore.walk("measure")
    assert restore.list_hosts("list_applied") == reading


def test_a_point_without_any_survey_has_no_source_and_no_known_fork(begin: Begin) -> None:
    restore = begin(**POINT)
    restore.decide()
    restore.walk("describe")
    assert not restore.open().list_sources()
    restore.step("approve")
    assert "another database" not in restore.to_do


@pytest.mark.parametrize(
    ("asked", "runs", "path"),
    [({}, True, "/report"), ({}, False, None), ({"is_dry_run": False}, True, None), ({"report_path": ""}, True, None)],
)
def test_only_a_dry_run_writes_its_plan_into_the_report(asked: Result, runs: bool, path: object) -> None:
    request = RestoreRequest("orders", **{**DRY_RUN, "report_path": "/report", **asked})
    task = mock.Mock(variables={"ansible_facts": {"es_gossip": {"members": []}} if runs else {}})
    with mock.patch.object(restore_host, "report") as report:
        restore_host.TaskHost(task, request).show_plan(["the plan"])
    assert (report.publish.called, report.tell.called) == (bool(path), not path)
