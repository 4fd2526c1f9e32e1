# SPDX-License-Identifier: GPL-3.0-or-later
"""What protects a new cluster holds on every other way into the same state.

Each table has the ways, and runs the code that they pass. A cluster that is in such a state already can be operated.

=================================  ==========================================================  ======================
A new cluster                      Other ways into the state                                   status
=================================  ==========================================================  ======================
stays down beside its backups      later deployments, other playbooks, es_service, a boot      fails
gets its passwords and its ACL     other playbooks that could start it first                   fails for the password
closes the metadata of streams     restore, definitions and es_default_acl                     fails
has no projections around its ACL  clone, each playbook that writes options or a version       fails
closes its replication port        take_over, a restore to 5.x, --limit, a flushed firewall    fails
=================================  ==========================================================  ======================
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import access, definitions, streams
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.nodes import find_living_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import DefaultAcl
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Users
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import NodeData
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, conditions, holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import open_projections
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    empty_start,
    migrate,
    promote,
    repository,
    requirements,
    scale,
    site_look,
    status,
)
from tests.doubles import backup_repository
from tests.doubles.admin import Nodes
from tests.doubles.steps import make_task
from tests.integration.admin.test_access import read_rights
from tests.unit.module_utils.service.starting.test_start_conditions import place

STORED = Path(__file__).parents[2] / "promises/stored"
HELD_CONFIG = str(STORED / "4.0.0/holds/awaiting.yaml")
BACKUP = STORED / "2.3.0-recovery/backups/cluster1/20261227T160428Z-node1-database"
EMPTY = Problem(conditions.EMPTY, "es3 is not known", "").facts()


@pytest.fixture(autouse=True)
def _isolate(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Leave only the rules of this file to the check of the hosts."""
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    for name in ("new_secrets", "own_variables", "licence_warnings"):
        monkeypatch.setattr(requirements, name, mock.MagicMock())
    monkeypatch.setattr(requirements, "_require_cas", mock.Mock())
    monkeypatch.setattr(requirements, "_find_problems", lambda task, *_more: task.problems)
    monkeypatch.setattr(requirements, "_find_absent_hosts", mock.Mock(return_value={}))
    monkeypatch.setattr(requirements, "plan_as_running", lambda planned, *_more: planned)
    monkeypatch.setattr(requirements, "follow_record", lambda planned, *_more: planned)


def prepare(playbook: str, *, node: t.Any = None, deployed: t.Any = None, seen: int = 3, **variables: object) -> t.Any:
    """Return a task for three hosts. ``node``, ``deployed``: what those that were ``seen`` have; by default nothing."""
    given = {"eventstore_version": "22.10.5", "eventstore_discovery": "seeds", "eventstore_cluster_name": "orders"}
    made = plan({f"es{n}": {**given, "eventstore_int_ip": f"127.0.71.{n}", **variables} for n in (1, 2, 3)})
    look = {
        "problems": [],
        "nodes": [{"name": "database", "running": False, "has_data": False, **(node or {})}],
        "deployed": {"nodes": [{"is_ours": True, "version": "22.10.5", **deployed}] if deployed else []},
    }
    hosts = list(made["hosts"])[:seen]
    hostvars = {host: {"preflight_look": look, "eventstore_backup_dir": f"on-{host}", **variables} for host in hosts}
    plays = dict.fromkeys(("ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch"), hosts)
    known = {"preflight_plan": made, "preflight_playbook": playbook, "hostvars": hostvars, **plays}
    task: t.Any = make_task({**hostvars["es1"], **known})
    task.problems, gossip = [], {"members": [], "problems": [], "has_quorum": False}
    task.run_step = mock.Mock(return_value={"ansible_facts": {"es_gossip": gossip}})
    task.call_on = lambda _host, function, *arguments: task.call(function, *arguments)
    task.load_trust = mock.Mock(return_value=None)
    return task


def expect(code: str) -> t.ContextManager[object]:
    return pytest.raises(TaskFailure, match=f"{code}: ") if code else contextlib.nullcontext()


# -- no empty database beside its backups ------------------------------------------------------------------------------


def put_backup(directory: str) -> None:
    shutil.copytree(BACKUP, Path(directory, "orders", BACKUP.name))


def list_holds(task: t.Any) -> list[holds.Hold]:
    requirements.check(task)
    return [holds.parse_hold(str(file.text)) for file in empty_start.plan_holds(task)]


@pytest.mark.parametrize("playbook", ["site", ""])
@pytest.mark.parametrize("where", ["backups", "on-es1", "on-es3"])
def test_a_deployment_holds_the_nodes_wherever_a_backup_lies(playbook: str, where: str) -> None:
    assert list_holds(prepare(playbook)) == []
    put_backup(where)
    assert [hold.awaits_data for hold in list_holds(prepare(playbook))] == [True]
    assert list_holds(prepare(playbook, new_cluster="orders")) == []
    assert list_holds(prepare(playbook, node={"has_data": True})) == []


def inspect_for_site(task: t.Any) -> t.Any:
    """Give each host the result of the real inspection of site, and return a record of the later calls."""
    for host, variables in task.variables["hostvars"].items():
        own = make_task({**task.variables, **variables, "inventory_hostname": host})
        look = {**variables["preflight_look"], "absent_user": None, "absent_group": None}
        with mock.patch.object(site_look.before_site.preflight, "inspect", return_value=look):
            variables["preflight_look"] = site_look.inspect(own, t.cast("t.Any", {"provider": "process"}))
    task.call_on = mock.Mock(side_effect=task.call_on)
    return task.call_on


@pytest.mark.parametrize(("where", "count"), [("elsewhere", 0), ("on-es1", 1), ("on-es3", 1)])
def test_site_finds_the_backups_of_the_hosts_when_it_inspects_them(where: str, count: int) -> None:
    put_backup(where)
    task = prepare("site")
    later = inspect_for_site(task)
    assert (len(list_holds(task)), later.call_count) == (count, 0)


def test_backups_that_the_inspection_cannot_read_are_unknown() -> None:
    Path("on-es2").write_text("not a directory")
    task = prepare("site")
    inspect_for_site(task)
    with pytest.raises(TaskFailure, match=f"{empty_start.UNKNOWN}: .*the host es2"):
        requirements.check(task)


@pytest.mark.parametrize("given", [{"node": {"has_data": True}}, {"new_cluster": "orders"}])
def test_the_inspection_leaves_backups_alone_that_no_search_needs(given: t.Any) -> None:
    task = prepare("site", **given)
    inspect_for_site(task)
    assert "has_backups" not in task.preflight_results["es1"]


@pytest.mark.parametrize(("command", "count"), [(f"echo {BACKUP.name}", 1), ("true", 0)])
def test_other_storage_counts(command: str, count: int) -> None:
    assert len(list_holds(prepare("site", eventstore_backup_list=command))) == count


def test_other_storage_that_no_command_lists_is_unknown() -> None:
    with pytest.raises(TaskFailure, match=f"{empty_start.UNKNOWN}: .*`echo NAME`"):
        requirements.check(prepare("site", eventstore_backup_receive="fetch"))
    assert list_holds(prepare("site", eventstore_backup_receive="fetch", new_cluster="orders")) == []
    assert list_holds(prepare("site", eventstore_backup_receive="fetch", eventstore_backup_list="true")) == []


@backup_repository.needs_rclone
def test_a_repository_counts_and_a_wrong_passphrase_leaves_it_unknown(tmp_path: Path) -> None:
    settings = backup_repository.make_settings(tmp_path)
    given = {"eventstore_backup_repository": settings.location, "eventstore_backup_passphrase": settings.passphrase}
    assert list_holds(prepare("site", **given)) == []
    backup_repository.fill(tmp_path, 1)
    shutil.rmtree("backups")  # its originals
    assert len(list_holds(prepare("site", **given))) == 1
    with expect(empty_start.UNKNOWN):
        requirements.check(prepare("site", **{**given, "eventstore_backup_passphrase": "another long one"}))


@pytest.mark.parametrize(
    ("has_backups", "problems", "code"), [(True, [EMPTY], ""), (False, [], ""), (False, [EMPTY], conditions.EMPTY)]
)
def test_a_repository_is_read_as_soon_as_a_host_has_rclone(
    has_backups: bool, problems: t.Any, code: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(repository, "has_backups", mock.Mock(side_effect=[None, has_backups]))
    task = prepare("site", eventstore_backup_repository="/srv")
    task.problems = problems
    with expect(code):
        assert len(list_holds(task)) == has_backups


def test_what_cannot_be_read_is_unknown_unless_backups_are_found_elsewhere() -> None:
    with expect(empty_start.UNKNOWN):
        requirements.check(prepare("site", eventstore_backup_list="false"))
    Path("on-es2").write_text("not a directory")
    with expect(empty_start.UNKNOWN):
        requirements.check(prepare("site"))
    put_backup("on-es3")
    assert len(list_holds(prepare("site"))) == 1


def test_two_of_three_hosts_are_installed_only_for_a_restore() -> None:
    task = prepare("site", seen=2)
    task.problems = [EMPTY]
    with expect(conditions.EMPTY):
        requirements.check(task)
    put_backup("backups")
    requirements.check(task)
    _verdict, unseen, restore, _empty = empty_start.describe(task)
    assert "eventstore.cluster.recover" in unseen
    assert "restore -e backup_name=latest -e stop_cluster=orders -e lost=es3`" in restore
    assert "only es3 has" in restore


def test_a_migrated_cluster_is_first_offered_its_own_backups() -> None:
    ways = holds.Hold.await_data("me", "orders", "migrate").list_ways_to_data()
    assert [way.commands[0].name for way in ways] == ["restore", "migrate", "site"]


def test_the_advice_for_an_empty_start_keeps_the_release_of_a_hold() -> None:
    put_backup("backups")
    with pytest.raises(TaskFailure, match=r"site -e new_cluster=orders -e release_hold=es1,es2"):
        requirements.check(prepare("start", deployed=DEPLOYED, release_hold="es1,es2"))


HELD = {"hold": holds.read(HELD_CONFIG).facts()["hold"]}
DEPLOYED = {"options": {}}


@pytest.mark.parametrize(
    ("playbook", "node", "variables", "code"),
    [
        ("start", {}, {}, empty_start.EXIST),
        ("recover", {}, {}, empty_start.EXIST),
        ("rolling_restart", {}, {}, empty_start.EXIST),
        ("patch", {}, {}, empty_start.EXIST),
        ("start", HELD, {}, holds.HELD),
        ("start", HELD, {"release_hold": "es1,es2,es3"}, holds.HELD),
        ("start", HELD, {"new_cluster": "orders"}, holds.HELD),
        ("start", {**HELD, "has_data": True}, {}, ""),
        ("restore", HELD, {}, ""),
        ("clone", HELD, {}, ""),
    ],
)
def test_only_what_brings_the_data_goes_on(playbook: str, node: t.Any, variables: t.Any, code: str) -> None:
    put_backup("backups")
    with expect(code):
        requirements.check(prepare(playbook, node=node, deployed=DEPLOYED, **variables))


def test_the_hold_outlasts_the_backups_and_is_written_once() -> None:
    task = prepare("site", node=HELD, deployed=DEPLOYED)
    assert list_holds(task) == []
    with expect(empty_start.EXIST):
        empty_start.refuse_if_awaiting(task)


@pytest.mark.parametrize(
    ("given", "is_refused"),
    [
        ({}, True),
        ({"release_hold": True}, True),
        ({"operation": Operation.of_playbook("patch")}, True),
        ({"operation": Operation("restore")}, True),  # a hold of the user's own
        *(({"operation": Operation.of_playbook(name)}, False) for name in ("restore", "clone", "migrate")),
        ({"cluster": conditions.Cluster("orders", is_new=True)}, False),
        (
            {"cluster": conditions.Cluster("orders", 3, [conditions.Member("a", "a", frozenset(), NodeData(True))])},
            False,
        ),
    ],
)
def test_es_service_starts_a_held_node_only_if_it_gets_data(given: t.Any, is_refused: bool) -> None:
    node = conditions.StartingNode(place(), hold=holds.read_hold(HELD_CONFIG), is_new=True)
    case = conditions.StartContext("es", "4.1.4", conditions.StartReason.START, [node], **given)
    assert [problem.code for problem in conditions.find_refusals(case)] == [holds.HELD] * is_refused


def test_neither_a_boot_nor_a_manager_starts_a_held_node() -> None:
    assert subprocess.run(boot.make_check(HELD_CONFIG), check=False, capture_output=True).returncode == 1
    assert "the cluster has backups" in boot.find_obstacle(HELD_CONFIG)


def test_the_hold_is_written_as_it_was_stored() -> None:
    hold = holds.Hold.await_data("alice@controller:4242:node1", "orders", "restore")
    assert hold._replace(since="2027-01-09 18:00:00 UTC").to_text() == holds.locate_hold(HELD_CONFIG).read_text()


# -- the first start sets the passwords and the ACL --------------------------------------------------------------------


@pytest.mark.parametrize(("playbook", "code"), [("site", ""), ("", ""), ("start", empty_start.UNFINISHED)])
def test_only_a_deployment_starts_a_cluster_that_has_never_run(playbook: str, code: str) -> None:
    task = prepare(playbook, deployed=DEPLOYED)
    task.variables["preflight_look"]["first_passwords_marker"] = "/marker"
    with expect(code):
        requirements.check(task)


# -- the metadata of streams -------------------------------------------------------------------------------------------

ACL = {"user_streams": {"write": ["ops"], "delete": ["ops"]}}
WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])  # two workers can run tests of this file at once


@pytest.fixture
def nodes() -> t.Iterator[Nodes]:
    with Nodes({f"127.233.{WORKER}.9": "Master"}, version="4.1.4.0") as made:
        yield made


def connect(nodes: Nodes, acl: access.Acl) -> access.Access:
    living = find_living_nodes(nodes.endpoints, None)
    return access.Access(living[0], "4.1.4", Users(living, None, "admin", "changeit", ["4.1.4"]), [], acl)


def define(cluster: access.Access) -> None:
    """Do what playbook definitions and es_default_acl have in common."""
    admin = Admin.of([cluster.leader], None, "admin", "changeit")
    definitions.apply_definitions(cluster.leader, admin, [DefaultAcl(cluster.acl)], check=False)


@pytest.mark.parametrize("way", [access.Access.close, access.Access.apply_all, define])
def test_every_way_to_set_an_acl_closes_the_metadata(nodes: Nodes, way: t.Any) -> None:
    way(connect(nodes, ACL))
    assert read_rights(nodes)["$mw"] == ["ops"]
    assert connect(nodes, ACL).compare() == []


def test_open_metadata_of_an_earlier_release_stop_no_deployment_and_are_reported(nodes: Nodes) -> None:
    connect(nodes, {"user_streams": {**ACL["user_streams"], "write_metadata": ["$all"]}}).apply_all()
    assert connect(nodes, ACL).update(check=False) == ([], [])
    assert [problem.code for problem in connect(nodes, ACL).compare()] == [access.OPEN_METADATA]


@pytest.mark.parametrize("changed", [{"write_metadata": ["ops"]}, {"write": ["admin", "ops"]}])
def test_a_pending_change_of_the_acl_does_not_hide_open_metadata(nodes: Nodes, changed: t.Any) -> None:
    connect(nodes, {"user_streams": {**ACL["user_streams"], "write_metadata": ["$all"]}}).apply_all()
    problems = connect(nodes, {"user_streams": {**ACL["user_streams"], **changed}}).compare()
    assert [problem.code for problem in problems] == ["drift", access.OPEN_METADATA]


@pytest.mark.parametrize(("groups", "kept"), [(["clients"], ["shop"]), ([], [])])
def test_a_member_of_a_group_keeps_the_metadata_if_it_has_all_other_rights(groups: list[str], kept: list[str]) -> None:
    found = {f"user_streams.{right}": ["clients"] for right in streams.RIGHTS}
    acl, users = DefaultAcl({"user_streams": {"write": ["shop"]}}), [{"loginName": "shop", "groups": groups}]
    acl.check(mock.Mock(version="22.10.5", new_names=[], ask=lambda _path: {"data": users}), found)
    assert acl.wanted(found)["user_streams.write_metadata"] == kept


# -- projections around the ACL ----------------------------------------------------------------------------------------

ON = {"RunProjections": "All"}
PLANNED = {"eventstore_database_options": ON}
ACCEPTED = {access.ACCEPT_PROJECTIONS: True}
IN_USE = {"has_data": True}
OPEN = access.OPEN_PROJECTIONS


@pytest.mark.parametrize(
    ("playbook", "deployed", "variables", "code"),
    [
        ("site", None, PLANNED, OPEN),
        *((name, DEPLOYED, PLANNED, OPEN) for name in ("site", "", "rolling_restart", "rolling_upgrade", "move_data")),
        ("clone", DEPLOYED, PLANNED, OPEN),
        ("restore", {"version": "23.10.8", "options": ON}, {**PLANNED, "preflight_last_version": "22.10.5"}, OPEN),
        ("full_stop_upgrade", {"version": "5.0.11", "options": ON}, PLANNED, OPEN),
        ("full_stop_upgrade", {"version": "5.0.11", "options": ON}, {}, OPEN),  # their streams stay
        ("full_stop_upgrade", {"version": "5.0.11", "options": ON}, {**PLANNED, **ACCEPTED}, ""),
        ("site", DEPLOYED, {**PLANNED, **ACCEPTED}, ""),
        ("site", DEPLOYED, {**PLANNED, access.ACL: {"user_streams": {"read": ["$all"]}}}, ""),
        ("site", DEPLOYED, {**PLANNED, "eventstore_version": "23.10.8"}, ""),
        ("site", DEPLOYED, {**PLANNED, "eventstore_tls": "insecure"}, ""),
        ("site", None, {**PLANNED, "eventstore_migrate_from": "old"}, ""),
        *((name, {"options": ON}, PLANNED, "") for name in ("site", "rolling_upgrade")),  # it is open already
        *((name, DEPLOYED, PLANNED, "") for name in ("start", "recover", "patch", "restore")),  # they write no option
    ],
)
def test_no_playbook_opens_a_closed_cluster(
    playbook: str, deployed: t.Any, variables: t.Any, code: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(open_projections, "_serves_strangers", mock.Mock(return_value=False))
    with expect(code):
        requirements.check(prepare(playbook, node=IN_USE if deployed else None, deployed=deployed, **variables))


@pytest.mark.parametrize(("answer", "code"), [(200, OPEN), (503, OPEN), (401, ""), (404, "")])
def test_projections_that_were_turned_off_still_count(answer: int, code: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(open_projections, "_serves_strangers", mock.Mock(return_value=False))
    monkeypatch.setattr(open_projections, "find_living_nodes", mock.MagicMock())
    monkeypatch.setattr(access, "_ask_for_links", mock.Mock(return_value=answer))
    with expect(code):
        requirements.check(prepare("full_stop_upgrade", node=IN_USE, deployed={"version": "5.0.11", "options": {}}))
    task = prepare("status", deployed=DEPLOYED)
    assert len(open_projections.check(task, task.preflight_results)) == (answer == 200)
    requirements.check(prepare("site", node=IN_USE, deployed=DEPLOYED))  # open or not, it can still be operated


@pytest.mark.parametrize(
    ("options", "variables", "answer", "is_closed"),
    [
        ({}, {}, 401, True),
        ({}, {}, 503, True),
        ({}, {}, 200, False),  # it is open already, as is the next one
        (ON, PLANNED, 401, False),
        ({}, ACCEPTED, 401, False),
        ({}, {"eventstore_version": "23.10.8"}, 401, False),
        ({}, {"eventstore_tls": "insecure"}, 401, False),
    ],
)
def test_only_a_closed_cluster_lets_a_clone_check_the_log(
    options: t.Any, variables: t.Any, answer: int, is_closed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(open_projections, "find_living_nodes", mock.MagicMock())
    monkeypatch.setattr(access, "_ask_for_links", mock.Mock(return_value=answer))
    task = prepare("clone", node=IN_USE, deployed={"options": options}, **variables)
    assert open_projections.must_stay_closed(task) == is_closed


def test_a_finished_migration_excuses_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(open_projections, "_serves_strangers", mock.Mock(return_value=False))
    node = {**IN_USE, "migration_phase": "finished"}
    with expect(OPEN):
        requirements.check(prepare("site", node=node, deployed=DEPLOYED, eventstore_migrate_from="old", **PLANNED))


@pytest.mark.parametrize(
    ("step", "decide", "others"),
    [
        (scale, scale.choose, ("ask_nodes", "_read_logs", "scale_choice")),
        (promote, promote.decide, ("_read_request", "_refuse", "_observe", "_show", "_fail", "refusals")),
    ],
)
def test_playbooks_with_their_own_checks_open_none_either(
    step: t.Any, decide: t.Any, others: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(open_projections, "_serves_strangers", mock.Mock(return_value=False))
    for name in (*others, "messages", "machines", "report"):
        monkeypatch.setattr(step, name, mock.MagicMock(), raising=False)
    with expect(OPEN):
        decide(prepare("", node=IN_USE, deployed=DEPLOYED, **PLANNED))


@pytest.mark.parametrize(("is_served", "variables", "code"), [(True, {}, ""), (False, {}, OPEN), (False, ACCEPTED, "")])
def test_a_migration_is_judged_by_the_old_cluster(
    is_served: bool, variables: t.Any, code: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    task, old = prepare("migrate", **PLANNED, **variables), mock.Mock()
    monkeypatch.setattr(open_projections, "_serves_strangers", lambda _task, asked: asked is old and is_served)
    monkeypatch.setattr(migrate, "_read_plans", lambda *_given: {migrate.OLD: old, migrate.NEW: task.plan})
    for name in ("_recall_situation", "_read_wish", "list_hosts", "job", "Progress"):
        monkeypatch.setattr(migrate, name, mock.MagicMock())
    vars(migrate)["Progress"].begin.return_value.steps = ["copy"]
    with expect(code):
        migrate.decide(task)


# -- status ------------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("options", "variables", "count"),
    [(ON, {}, 1), (ON, ACCEPTED, 0), ({}, PLANNED, 0), ({**ON, "Insecure": True}, {}, 0)],
)
def test_status_judges_the_projections_by_the_deployed_nodes(options: t.Any, variables: t.Any, count: int) -> None:
    task = prepare("status", deployed={"options": options}, **variables)
    assert len(open_projections.check(task, task.preflight_results)) == count


@pytest.mark.parametrize(
    ("code", "variables", "fails"),
    [
        ("replication-port-open", {}, True),
        (OPEN, {}, True),
        (access.OPEN_METADATA, {}, True),
        (OPEN, {"status_fail": False}, False),
        ("drift", {}, False),
    ],
)
def test_status_fails_while_the_events_are_not_protected(
    code: str, variables: t.Any, fails: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    gossip: t.Any = {"healthy": True, "problems": [{"code": code}]}
    monkeypatch.setattr(status, "_ask", lambda *_given, **_how: (status.summary.Answer(gossip), []))
    monkeypatch.setattr(status.summary, "summarise", lambda *_given: status.report.Report(gossip))
    for name in ("report", "job_review", "migration_status", "new_secrets", "_add_problems", "_require_backups"):
        monkeypatch.setattr(status, name, mock.MagicMock(Report=status.report.Report))
    with pytest.raises(TaskFailure, match=f"not protected: {code}") if fails else contextlib.nullcontext():
        status.show(prepare("status", **variables))
