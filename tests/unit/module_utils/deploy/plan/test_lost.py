# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable lost: which machines a playbook leaves out, and the slips that it refuses."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.filter.es_hosts import es_hosts
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.hosts import parse_hosts
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.summary import format_play_outcome
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import handed_plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import lost_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook
from tests.doubles.steps import make_task

SILENT, BARE, DEPLOYED = {"silent": "No route to host"}, {"has_node": False}, {"has_node": True}
PLAN = plan(
    {
        f"es{number}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{number}"}
        for number in (1, 2, 3)
    }
)
SHRINKING = plan(
    {
        f"es{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{n}", "eventstore_leaving": n > 3}
        for n in (1, 2, 3, 4, 5)
    }
)


def decide(playbook, lost, *, members=(), typed=(), made=PLAN, limit=(), **probes):
    """Return the plan after the step, or with the problem that it has refused. ``may_pass``: it has waited."""
    known = {"hostvars": {host: dict(typed) for host in made["hosts"]}, "preflight_plan": made}
    task = make_task({**known, "ansible_play_hosts_all": limit or [*made["hosts"], "localhost"]})
    for host in made["hosts"]:
        notes.keep(lost_hosts.PROBES.of(host), lost_hosts.Probe(**probes.get(host) or {}))
    settled = []

    def wait(_observe, is_settled, **_how):
        settled.append(is_settled(members))
        return mock.Mock(last=members)

    handed_plan.hand_over(made)
    with mock.patch.object(lost_hosts, "wait_until", wait), mock.patch.object(TaskFailure, "of", wraps=TaskFailure.of):
        try:
            lost_hosts.leave_out(task, playbook=playbook, declared=parse_hosts(lost))
        except TaskFailure:
            return {**made, "problems": TaskFailure.of.call_args.args[0], "may_pass": not all(settled)}
    return handed_plan.take()


@pytest.mark.parametrize("lost", ["es3", " es3, es3,", ["es3"]])
@pytest.mark.parametrize("probe", [SILENT, BARE, None])
def test_a_lost_machine_is_left_out_and_still_counts(lost, probe):
    made = decide("start", lost, es3=probe)
    assert made == {**PLAN, "lost": ["es3"]}
    assert es_hosts("eventstore", {"other": {}, "es1": {"preflight_plan": made}}) == ["eventstore", "!es3"]


def test_without_a_plan_or_a_lost_machine_a_play_has_its_hosts():
    assert es_hosts("eventstore", {}) == ["eventstore"]
    assert es_hosts("eventstore", {"es1": {"preflight_plan": PLAN}}) == ["eventstore"]


@pytest.mark.parametrize(
    ("playbook", "lost", "probes", "code"),
    [
        ("start", "es4", {}, "lost-unknown"),
        ("start", "192.168.1.13", {}, "lost-unknown"),
        ("replace", "es4", {}, "lost-unknown"),
        ("site", "es3", {}, "lost-unknown"),
        ("start", "es3", {"es3": DEPLOYED}, "lost-node-runs"),
        ("recover", "es2,es3", {"es2": SILENT, "es3": SILENT}, "majority-lost"),
        ("replace", "es3", {"es3": SILENT}, "machine-unreachable"),
        ("restore", "es2", {"es2": BARE, "es3": SILENT}, "machine-unreachable"),
    ],
)
def test_a_slip_is_refused(playbook, lost, probes, code):
    assert [problem["code"] for problem in decide(playbook, lost, **probes)["problems"]] == [code]


@pytest.mark.parametrize(("answers", "is_alive"), [(True, False), (False, True)])
def test_a_node_that_runs_is_not_lost(answers, is_alive):
    members = [{"host": "es3", "internal": "", "answers": answers, "is_alive": is_alive}]
    (problem,) = decide("start", "es3", es3=SILENT, members=members)["problems"]
    assert (problem["code"], problem["where"]) == ("lost-node-runs", "es3")


def test_a_silent_machine_gets_the_same_command_with_lost():
    typed = {"backup_name": "night", "stop_cluster": "cluster1", "other": "secret"}
    (problem,) = decide("restore", None, es1=DEPLOYED, es3=SILENT, typed=typed)["problems"]
    assert "(es3: No route to host)" in problem["text"]
    assert problem["hint"].endswith("cluster.restore -e backup_name=night -e stop_cluster=cluster1 -e lost=es3`")


def test_a_silent_majority_is_not_advised_to_be_declared_lost():
    (problem,) = decide("restore", "", es2=SILENT, es3=SILENT)["problems"]
    assert "lost=" not in problem["hint"]


@pytest.mark.parametrize("lost", ["es3", "192.168.1.19"])
def test_replace_keeps_the_new_machine_in_its_play(lost):
    assert decide("replace", lost, es3=BARE) == {**PLAN, "lost": []}


def test_the_outcome_names_the_lost_machine_and_its_replacement():
    lines = format_play_outcome({**PLAN, "lost": ["es3"]}, "started", ["es1", "es2"], ["es1", "es2"], check=False)
    assert [line.split()[0] for line in lines] == ["cluster1:", "LOST:", "When"]
    assert lines[-1].endswith("`ansible-playbook eventstore.cluster.replace -e lost=es3`")


def test_the_node_of_a_leaving_machine_is_known_by_its_address():
    members = [{"host": "", "internal": "192.168.1.14:2112", "answers": False, "is_alive": True}]
    (problem,) = decide("restore", "es4,es5", made=SHRINKING, members=members, es4=SILENT, es5=SILENT)["problems"]
    assert (problem["code"], problem["where"]) == ("lost-node-runs", "es4")


def test_a_leaving_machine_that_answers_is_left_to_scale():
    (problem,) = decide("replace", "es4", made=SHRINKING, es4=DEPLOYED)["problems"]
    assert [remedy["commands"][0]["playbook"] for remedy in problem["remedies"]] == ["scale"]


def test_leaving_machines_can_make_the_majority():
    (problem,) = decide("start", "es1,es2", made=SHRINKING)["problems"]
    assert problem["remedies"][0]["commands"][0]["variables"] == {"eventstore_leaving": "false", "lost": "es1,es2"}


@pytest.mark.parametrize(
    ("playbook", "limit", "codes"),
    [
        ("start", ["es3"], ["no-machines"]),
        ("restore", ["es1", "es2"], ["lost-node-runs"]),  # the whole cluster, and no one has looked at es3
        ("restore", ["es1"], []),
        ("restore", ["es2"], []),
        ("start", ["es1", "es2"], []),
    ],
)
def test_a_limit_hides_no_slip(playbook, limit, codes):
    assert [problem["code"] for problem in decide(playbook, "es3", limit=limit)["problems"]] == codes


def plan_sites(*voters):
    given = {"eventstore_version": "26.1.0", "eventstore_discovery": "seeds"}
    roles = {f"es{number}": "voting" if number in voters else "read_only" for number in range(1, 7)}
    return plan(
        {
            host: {
                "eventstore_version": "3.4.0",
                **given,
                "eventstore_int_ip": f"10.0.0.{host[2]}",
                "eventstore_role": role,
            }
            for host, role in roles.items()
        }
    )


@pytest.mark.parametrize("playbook", ["promote", "recover"])
@pytest.mark.parametrize("lost", ["es1,es2,es3", ""])
def test_where_the_voters_are_lost_the_roles_are_to_be_exchanged(playbook, lost):
    (problem,) = decide(playbook, lost, made=plan_sites(1, 2, 3), es1=SILENT, es2=SILENT, es3=SILENT)["problems"]
    assert "exchange the roles" in problem["hint"]
    assert problem["remedies"][0]["commands"][0]["variables"]["lost"] == "es1,es2,es3"


@pytest.mark.parametrize(
    ("probe", "answers", "codes"),
    [
        (DEPLOYED, True, ["lost-node-runs"]),
        ({**DEPLOYED, "runs": True}, False, ["lost-node-runs"]),  # the plan has another port, as the fence
        (DEPLOYED, False, []),
        (SILENT, True, []),
    ],
)
def test_promote_leaves_no_node_running_that_could_be_stopped(probe, answers, codes):
    members = [{"host": "es1", "internal": "", "answers": answers, "is_alive": True}]
    made = decide("promote", "es1", made=plan_sites(4, 5, 6), members=members, es1=probe)
    assert [problem["code"] for problem in made["problems"]] == codes


def test_roles_that_are_exchanged_only_halfway_are_named():
    (problem,) = decide("promote", "es1,es2,es3", made=plan_sites(1, 2, 3, 4, 5, 6))["problems"]
    assert "read_only on the lost hosts" in problem["hint"]


def test_a_lost_machine_without_an_address_keeps_its_problem():
    made = plan(
        {
            "es1": {"eventstore_version": "3.4.0"},
            "es4": {"eventstore_version": "3.4.0", "eventstore_int_ip": "10.0.0.4"},
        }
    )
    assert fit_to_playbook(made, "promote", [], ["es1"])["problems"] == made["problems"] != []


def test_a_cluster_of_one_is_planned_although_the_lost_nodes_could_not_be_its_replicas():
    made, lost = plan_sites(4), ["es1", "es2", "es3", "es5", "es6"]
    assert fit_to_playbook(made, "promote", [], lost)["problems"] == []
    assert fit_to_playbook(made, "promote", [], lost[:3])["problems"]
    assert all("eventstore_leaving: true" in each["hint"] for each in made["problems"])
    assert fit_to_playbook(made, "start", [], lost)["problems"]


@pytest.mark.parametrize("answers", [False, True])
def test_a_host_that_has_just_died_is_waited_for_and_stays_in_the_advised_command(answers: bool) -> None:
    members = [{"host": "", "internal": "192.168.1.14:2112", "answers": answers, "is_alive": True}]
    made = decide("scale", "es4,es5", made=SHRINKING, members=members, es4=SILENT, es5=SILENT)
    (remedy,) = made["problems"][0]["remedies"]
    assert remedy["commands"][0]["variables"] == {"lost": "es4,es5"}
    assert made["may_pass"] != answers


FIVE = plan(
    {
        f"es{number}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{number}"}
        for number in (1, 2, 3, 4, 5)
    }
)


def seen_at(host: str, number: int, *, is_alive: bool = True) -> dict[str, object]:
    return {"host": host, "internal": f"192.168.1.1{number}:2112", "answers": False, "is_alive": is_alive}


def list_advice(made: t.Any) -> list[str]:
    """Return each advised playbook, with the hosts that it declares lost."""
    (problem,) = made["problems"]
    commands = [command for remedy in problem["remedies"] for command in remedy["commands"]]
    return [f"{command['playbook']} {command['variables'].get('lost', '')}".strip() for command in commands]


@pytest.mark.parametrize(
    ("playbook", "lost", "given", "left_out"),
    [
        ("site", "", {}, []),
        ("start", "", {"limit": ["localhost"]}, []),
        ("replace", "", {}, []),
        ("replace", "fd00::9", {}, []),
        ("restore", "es3", {"es3": SILENT, "members": [seen_at("es3", 3, is_alive=False)]}, ["es3"]),
        ("replace", "es4", {"made": SHRINKING, "es4": SILENT}, ["es4"]),
        ("replace", "es4,es5", {"made": FIVE, "es4": BARE, "es5": SILENT}, ["es5"]),
        # Another host has taken over the address.
        ("start", "es4", {"made": SHRINKING, "members": [seen_at("es1", 4)]}, ["es4"]),
        # A host that stays is judged by its planned node.
        ("start", "es3", {"members": [seen_at("es3", 3, is_alive=False), seen_at("", 3)]}, ["es3"]),
    ],
)
def test_a_run_without_a_slip_goes_on(playbook: str, lost: str, given: t.Any, left_out: list[str]) -> None:
    made = decide(playbook, lost, **given)
    assert (made["problems"], made.get("lost", [])) == ([], left_out)


@pytest.mark.parametrize(
    ("playbook", "lost", "given", "words", "advice"),
    [
        ("start", "es3", {"es3": SILENT, "members": [seen_at("es3", 3)]}, "unreachable", ["start es3"]),
        ("start", "es3", {"es3": DEPLOYED}, "could start", ["start", "remove", "start es3"]),
        ("replace", "es4,es5", {"made": SHRINKING, "es4": DEPLOYED}, "could start", ["replace es5", "scale"]),
        ("start", "es3,es4", {"made": SHRINKING, "es3": DEPLOYED, "es4": DEPLOYED}, "could start", ["start", "scale"]),
        ("start", "es2,es3", {"es2": DEPLOYED, "es3": SILENT, "members": [seen_at("es3", 3)]}, "node runs", ["start"]),
        ("start", "es1,es2,es4,es5", {"made": SHRINKING}, "1 of 3 voting", ["recover"]),
    ],
)
def test_only_commands_that_can_work_are_advised(
    playbook: str, lost: str, given: t.Any, words: str, advice: list[str]
) -> None:
    made = decide(playbook, lost, **given)
    assert words in made["problems"][0]["text"]
    assert list_advice(made) == advice


def test_a_promotion_is_advised_only_while_a_replica_is_left() -> None:
    sites = plan_sites(1, 2, 3)
    for lost, playbook in (("es4,es5", "promote"), ("es4,es5,es6", "recover")):
        made = decide("start", lost, made=sites, es1=SILENT, es2=SILENT)
        assert list_advice(made)[0].split()[0] == playbook
        assert ("If they never return: " in made["problems"][0]["hint"]) == (playbook == "recover")


def test_a_promotion_is_advised_if_any_remaining_host_has_a_replica():
    (problem,) = decide("start", "es1,es2", made=plan_sites(1, 2, 6), es1=SILENT, es2=SILENT)["problems"]
    assert "promote" in problem["hint"]
