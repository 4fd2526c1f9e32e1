# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts are judged together, and with the answers of the nodes, before any of them is changed."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import requirements
from tests.doubles.steps import make_task
from tests.unit.module_utils.deploy.deployed.test_changes import FORMER, look_with, plan_with

CLUSTER = {"tls": None, "endpoints": [{"address": "127.0.71.1:2113"}]}
MOVED = {"tls": None, "endpoints": [{"address": "127.0.71.1:2114"}]}
GOSSIP: Result = {"members": [], "managers": [], "problems": [], "has_quorum": False, "master": None}
TAKEN = Problem("port-taken", "it is taken", "Stop it", "es2").facts()


def prepare(version: str, count: int = 3, **looks: Result) -> t.Any:
    """Return the task of a new cluster whose controller has no files. ``looks``: more of what the hosts have found."""
    given = {"eventstore_version": version, "eventstore_discovery": "seeds"}
    made = plan({f"es{n}": {**given, "eventstore_int_ip": f"127.0.71.{n}"} for n in range(1, count + 1)})
    hostvars = {
        host: {"preflight_look": {"problems": [], "nodes": [], **looks.get(host, {})}} for host in made["hosts"]
    }
    plays = dict.fromkeys(("ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch"), tuple(hostvars))
    task: t.Any = make_task({"preflight_plan": {**made, "made_at": "noon"}, "hostvars": hostvars, **plays})
    task.run_step = mock.Mock(return_value={"ansible_facts": {"es_gossip": GOSSIP}})
    task._find_needle = mock.Mock(side_effect=AnsibleError("Could not find or access it"))
    return task


@pytest.fixture(autouse=True)
def _isolate(monkeypatch: pytest.MonkeyPatch, tmp_path) -> None:
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(requirements, "new_secrets", mock.Mock())


def test_the_hosts_together_are_checked_with_the_answers_of_the_nodes() -> None:
    result: t.Any = requirements.check(task := prepare("3.4.0"))
    assert (result["ansible_facts"]["es_gossip"], result["at"]["es3"]) == (GOSSIP, "noon")
    assert requirements.findings.recall_verdict(task.plan).gossip == GOSSIP
    assert not requirements.findings.recall_verdict({**task.plan, "cluster_name": "other"}).gossip
    assert task.run_step.call_args.args[1] == {"cluster": task.plan["cluster"], "await_election": True}
    assert requirements.check(prepare("3.4.0"), only_version=True)["at"] == {}
    with pytest.raises(TaskFailure, match="port-taken: es2: it is taken") as error:
        requirements.check(prepare("3.4.0", es2={"problems": [TAKEN]}))
    assert error.value.result["codes"] == ["port-taken"]


def test_a_host_without_pyyaml_is_named_instead_of_the_certificates_that_a_new_cluster_would_get() -> None:
    task = prepare("26.1.0", 1, es1={"problems": [Problem("no-yaml", "no PyYAML", "Install it", "es1").facts()]})
    task.variables["preflight_certificates"] = True
    refusal = mock.patch.object(requirements.node_certificates, "check_folder", side_effect=TaskFailure("none"))
    with refusal, pytest.raises(TaskFailure, match="no-yaml: es1"):
        requirements.check(task)


def test_the_purpose_comes_from_the_variables_of_the_play() -> None:
    assert requirements.Purpose.read(make_task()) == requirements.Purpose(release_hold=[])
    given = {"preflight_starts": False, "preflight_other_version": "yes", "release_hold": "a,b", "new_cluster": "c"}
    expected = requirements.Purpose(starts=False, other_version=True, release_hold=["a", "b"], new_cluster="c")
    assert requirements.Purpose.read(make_task(given)) == expected


def test_a_controller_without_the_ca_is_told_to_fetch_it_from_a_host() -> None:
    with pytest.raises(TaskFailure) as error:
        requirements.check(prepare("26.1.0", es2={"ca_files": ["/etc/eventstore/certs/ca/ca.crt"]}), only_version=True)
    assert error.value.result["codes"] == ["no-ca"]
    fetch = "ansible es2 --become -m ansible.builtin.fetch -a"
    assert f"{fetch} 'src=/etc/eventstore/certs/ca/ca.crt dest=certificates/ca/ flat=true'" in str(error.value)


def test_without_a_ca_anywhere_the_check_of_the_certificates_names_the_cure() -> None:
    refusal = mock.patch.object(requirements.node_certificates, "check_folder", side_effect=AnsibleActionFail("none"))
    with refusal, pytest.raises(AnsibleActionFail, match="none"):
        requirements.check(prepare("26.1.0", 1), only_version=True)


@pytest.mark.parametrize(
    ("look", "is_refused"),
    [
        ({"problems": [TAKEN], "has_other_node": True}, True),
        ({"problems": [TAKEN], "has_other_node": False}, False),
        ({"problems": [TAKEN]}, True),  # Windows
        ({"problems": [{**TAKEN, "code": "log-deleted"}], "has_other_node": False}, True),
        ({"problems": [{**TAKEN, "code": "clock-skew"}]}, False),
    ],
)
def test_no_stop_begins_beside_a_node_of_another_service(look: Result, is_refused: bool) -> None:
    with pytest.raises(TaskFailure, match="Nothing was changed") if is_refused else contextlib.nullcontext():
        requirements.refuse_other_nodes(prepare("3.4.0", es2=look))


def test_a_node_that_the_inventory_has_renamed_is_not_removed() -> None:
    task = make_task({"preflight_plan": plan_with(), "preflight_playbook": "remove", "ansible_play_hosts": ["es1"]})
    task.preflight_results = {"es1": {"problems": [], **look_with(FORMER)["es1"]}}
    with pytest.raises(TaskFailure, match="pending-change"):
        requirements.refuse_other_nodes(task)


class Cluster:
    """The rules for all hosts have their own tests. Here they give ``deployed``, ``codes`` and ``can_stage``."""

    def __init__(self) -> None:
        self.task = prepare("3.4.0")
        self.task.plan["cluster"] = CLUSTER
        self.deployed, self.codes, self.can_stage = dict[str, object](CLUSTER), list[str](), True

    def check(self, **purpose: t.Any) -> requirements.Verdict:
        return requirements.check_hosts(self.task, requirements.Purpose(**purpose))


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    made = Cluster()

    def find_problems(*_seen: object, **_given: object) -> object:
        return [Problem(code, "it is wrong", "").facts() for code in made.codes]

    checked = requirements.node_certificates.Checked(["expires"], [])
    monkeypatch.setattr(requirements.node_certificates, "check_folder", lambda _task: checked)
    monkeypatch.setattr(requirements, "find_machine_problems", find_problems)
    monkeypatch.setattr(requirements, "follow_record", lambda *_seen: {"cluster": made.deployed})
    monkeypatch.setattr(requirements.in_use, "can_stage", lambda *_seen: made.can_stage)
    monkeypatch.setattr(requirements.in_use, "explain_staging", lambda *_seen, **_how: "staged")
    return made


def test_a_held_node_stops_the_play_unless_it_is_released_or_its_work_is_continued(cluster: Cluster) -> None:
    hold = {"operation": "patch", "owner": "ann@elsewhere:1", "since": "2026-12-26T23:30:00Z"}
    cluster.task.preflight_results = {"es1": {"nodes": [{"name": "db", "hold": hold}]}}
    for released, reason in (([], "held by"), (["es2"], "held by"), (["es1", "es9"], "names es9")):
        with pytest.raises(TaskFailure, match=reason):
            cluster.check(release_hold=released)
    assert cluster.check(release_hold=["es1"]).has_passed_all
    assert cluster.check(operation=Operation.of_playbook("patch")).has_passed_all


@pytest.mark.parametrize(
    "obstacle", [{}, {"deployed": MOVED}, {"can_stage": False}, {"codes": ["changes-together", "port-taken"]}]
)
def test_a_change_for_a_full_stop_is_staged_only_if_that_is_allowed_and_nothing_else_is_wrong(
    cluster: Cluster, obstacle: Result
) -> None:
    cluster.codes = ["changes-together"]
    assert cluster.check(may_stage=True).staging == "staged"
    vars(cluster).update(obstacle)
    with pytest.raises(TaskFailure, match="changes-together"):
        cluster.check(may_stage=bool(obstacle))


def test_the_nodes_are_asked_where_their_files_say_except_in_an_upgrade(cluster: Cluster) -> None:
    cluster.deployed.update(MOVED)
    cluster.check()
    cluster.check(other_version=True)
    assert [call.args[1]["cluster"] for call in cluster.task.run_step.call_args_list] == [MOVED, CLUSTER]


@pytest.mark.parametrize("has_new_secrets", [True, False])
def test_a_role_that_starts_nothing_stores_no_new_secrets_while_a_host_may_have_data(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, has_new_secrets: bool
) -> None:
    monkeypatch.setattr(requirements.new_secrets, "are_unstored", lambda _task: has_new_secrets)
    cluster.codes = ["start-empty"]
    with pytest.raises(TaskFailure, match="start-empty") if has_new_secrets else contextlib.nullcontext():
        cluster.check(starts=False)


@pytest.mark.parametrize(
    ("purpose", "given_up"),
    [({"new_cluster": "cluster1"}, ["192.0.2.9"]), ({}, []), ({"new_cluster": "cluster1", "only_version": True}, [])],
)
def test_new_cluster_gives_up_the_lost_majority(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, purpose: t.Any, given_up: list[str]
) -> None:
    monkeypatch.setattr(requirements.bans, "give_up", lambda *_seen: ["192.0.2.9"])
    assert cluster.check(**purpose).given_up == []
    cluster.task.variables["hostvars"]["es1"]["preflight_look"]["nodes"] = [{"name": "database", "has_data": True}]
    assert cluster.check(**purpose).given_up == given_up


def test_a_query_that_fails_is_the_failure_of_the_task(cluster: Cluster) -> None:
    cluster.deployed["tls"], cluster.task.run_step.return_value = {"ca": "nowhere"}, {"failed": True, "msg": "no CA"}
    with pytest.raises(ModuleFailed, match="no CA"):
        cluster.check()


def test_certificates_are_checked_if_the_play_installs_some(cluster: Cluster) -> None:
    cluster.check(certificates=True)
    cluster.task.plan["hosts"]["es2"]["certificates"] = {"directory": "/certs"}
    cluster.check()
    assert "warnings" not in cluster.task.passed_on
    cluster.check(certificates=True)
    assert cluster.task.passed_on["warnings"] == ["expires"]
