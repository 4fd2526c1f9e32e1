# SPDX-License-Identifier: GPL-3.0-or-later
"""For each row of the guide to recovery, status names the first command."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import read_problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.down_node_advice import add_ways_back

VARIABLES = {"eventstore_version": "24.10.14", "eventstore_tls": "insecure", "eventstore_cluster_name": "orders"}


def look(*, is_deployed: bool = True, **seen: t.Any) -> dict[str, t.Any]:
    node = {"name": "database", "running": False, "has_data": True, "cluster_size": 3, "is_ours": True, **seen}
    return {"nodes": [node], "deployed": {"nodes": [node] if is_deployed else []}}


UP, STOPPED, OF_FIVE = look(running=True), look(), look(running=True, cluster_size=5)
EMPTIED = look(has_data=None, is_data_missing=True)
REINSTALLED, NEW = look(is_deployed=False), look(is_deployed=False, has_data=False)
GONE = {"nodes": [], "is_silent": True}


def review(
    *machines: t.Any, leaving: int = 0, problems: t.Sequence[t.Any] = (), alive: str = "", views: t.Sequence[t.Any] = ()
) -> list[t.Any]:
    """Return the problems of a cluster. ``machines``: the looks at es1, es2 and so on."""
    looks = {f"es{number}": seen for number, seen in enumerate(machines, start=1)}
    staying = list(looks)[: len(looks) - leaving]
    made = plan(
        {
            host: {**VARIABLES, "eventstore_int_ip": f"10.0.0.{host[-1]}", "eventstore_leaving": host not in staying}
            for host in looks
        }
    )
    up = [host for host in staying if any(node["running"] for node in looks[host].get("nodes", ()))]
    members = [
        {"name": f"{host}/database", "host": host, "answers": host in up, "is_alive": host == alive} for host in staying
    ]
    for member in members:
        member.update(in_sync=member["answers"], address=member["name"])
    gossip = {"members": members, "has_quorum": len(up) >= made["quorum_size"], "problems": list(problems)}
    gossip["managers"] = []
    gossip["views"] = [{"address": "", "is_unreached": False, **view} for view in views]
    return add_ways_back(gossip, made, looks)


def advise(*machines: t.Any, **more: t.Any) -> list[str]:
    """Return each problem as its code, its place and its commands."""
    found = []
    for problem in map(read_problem, review(*machines, **more)):
        commands = [str(command).strip("`") for remedy in problem.remedies for command in remedy.commands]
        shown = "; ".join(command.partition("eventstore.cluster.")[2] for command in commands)
        found.append(f"{problem.code} {problem.where.removesuffix('/database')}: {shown}")
    return found


@pytest.mark.parametrize(
    ("machines", "expected"),
    [
        ((UP, UP, UP), []),
        ((UP, UP, {}), []),  # --limit
        ((UP, UP, look(hold={"operation": "patch"})), []),
        ((UP, UP, STOPPED), ["not-running es3: start"]),
        ((UP, UP, EMPTIED), ["data-missing es3: start; start -e start_empty=es3"]),
        ((UP, EMPTIED, EMPTIED), [f"data-missing es{number}: start; recover" for number in (2, 3)]),
        ((UP, UP, REINSTALLED), ["not-deployed es3: site"]),
        ((REINSTALLED,) * 3, [f"not-deployed es{number}: site" for number in (1, 2, 3)]),
        ((UP, UP, NEW), ["not-deployed es3: replace -e lost=es3"]),
        ((UP, UP, UP, NEW, NEW), [f"not-deployed es{number}: scale" for number in (4, 5)]),
        ((UP, NEW, NEW), [f"not-deployed es{number}: recover" for number in (2, 3)]),
        ((NEW, NEW, NEW), [f"not-deployed es{number}: site" for number in (1, 2, 3)]),
        (
            (NEW, NEW, GONE),
            ["not-deployed es1: recover", "not-deployed es2: recover", "machine-unreachable es3: recover"],
        ),
        ((UP, UP, GONE), ["machine-unreachable es3: replace -e lost=es3"]),
        ((UP, GONE, GONE), ["machine-unreachable es2, es3: recover"]),
        ((UP, STOPPED, GONE), ["not-running es2: start -e lost=es3", "machine-unreachable es3: replace -e lost=es3"]),
    ],
)
def test_each_loss_has_its_command(machines: t.Any, expected: list[str]) -> None:
    assert advise(*machines) == expected


def test_machines_that_leave_are_missed_only_while_the_others_count_them() -> None:
    assert advise(*[OF_FIVE] * 3, GONE, GONE, leaving=2) == ["machine-unreachable es4, es5: scale -e lost=es4,es5"]
    assert advise(UP, UP, UP, GONE, GONE, leaving=2) == []


def test_a_machine_whose_node_the_others_see_is_not_called_lost() -> None:
    assert advise(UP, UP, GONE, alive="es3") == []


def test_one_cause_has_one_message() -> None:
    exited = {"code": "not-running", "text": "it exited", "hint": "", "where": "es3/database"}
    assert advise(UP, UP, look(reason="exited"), problems=[exited]) == ["not-running es3: start"]
    assert [line.split()[0] for line in advise(UP, UP, EMPTIED, problems=[exited])] == ["data-missing"]
    assert advise(UP, UP, STOPPED, problems=[{**exited, "code": "two-databases"}]) == ["two-databases es3: "]


def test_the_way_back_comes_before_the_guesses_of_gossip_and_no_empty_node_is_to_be_started() -> None:
    problems = [{"code": code, "text": "", "hint": "", "where": ""} for code in ("no-quorum", "no-answer", "no-master")]
    codes = [line.split()[0] for line in advise(UP, NEW, NEW, problems=problems)]
    assert codes == ["no-quorum", "not-deployed", "not-deployed", "no-answer"]


@pytest.mark.parametrize(("third", "guesses"), [(NEW, 1), (GONE, 0), ({}, 2)])
def test_a_symptom_gives_no_advice_beside_its_cause(third: t.Any, guesses: int) -> None:
    symptoms = [
        {"code": "no-answer", "subject": "es3/database", "text": "it does not answer", "hint": "guess", "where": ""},
        {"code": "not-looked-at", "text": "no route", "hint": "guess", "where": "es3"},
    ]
    problems = review(UP, UP, third, problems=symptoms)
    assert {"no-answer", "not-looked-at"} <= {problem["code"] for problem in problems}
    assert [problem["hint"] for problem in problems].count("guess") == guesses


@pytest.mark.parametrize("third", [EMPTIED, STOPPED, GONE, {}, look(running=True, is_data_missing=True)])
def test_a_restore_is_advised_only_if_every_node_is_known_to_have_lost_its_data(third: t.Any) -> None:
    assert ("restore -e backup_name=latest -e stop_cluster=" in advise(EMPTIED, EMPTIED, third)[0]) == (
        third is EMPTIED
    )
