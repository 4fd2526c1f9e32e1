# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks adopt and take_over go on only with what they have found on every host, and say what to do otherwise."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import adopt, take_over
from tests.doubles.steps import make_task

NOTHING = {"servers": [], "elsewhere": [], "containers": [], "without_systemd": "", "stopped": [], "volume": None}
FOREIGN = {"servers": [{"service": "kurrentdb", "authorities": "CA\n"}]}


def find(*hosts: t.Any, check: bool = False, **variables: object) -> t.Any:
    """Return a task of the first host, after these things were found on the hosts."""
    names = [f"es{number}" for number in range(1, len(hosts) + 1)]
    for name, found in zip(names, hosts):
        notes.keep(adopt.FOUND.of(name), t.cast("t.Any", {**NOTHING, **found}))
    known = {"ansible_play_hosts": names, "ansible_play_hosts_all": names, "preflight_plan": {"cluster": {}}}
    return make_task({**known, **variables}, check=check)


def test_no_inventory_is_overwritten(tmp_path: Path) -> None:
    task = make_task({"adopt_inventory": str(tmp_path / "orders.yml")})
    adopt.check_file(task)
    (tmp_path / "orders.yml").touch()
    with pytest.raises(TaskFailure, match=r"orders\.yml exists already"):
        adopt.check_file(task)


@pytest.mark.parametrize(
    ("given", "ip", "anywhere"),
    [
        ({}, "es1", True),
        ({"ansible_host": "a"}, "a", True),
        ({"ansible_host": "a", "eventstore_int_ip": "b"}, "b", False),
        ({"eventstore_int_ip": "b", "es_internal_ip": "c"}, "c", False),
    ],
)
def test_another_address_is_searched_only_if_the_inventory_names_none(given: t.Any, ip: str, anywhere: bool) -> None:
    task: t.Any = make_task(given)
    task.call = mock.Mock(return_value=NOTHING)
    adopt.find_servers(task)
    task.call.assert_called_once_with(adopt.survey_host, ip, anywhere=anywhere)


@pytest.mark.parametrize(
    ("own", "other", "words"),
    [
        ({}, {}, "No server was found on es1, es2"),
        ({"stopped": ["kurrentdb does not run its node"]}, FOREIGN, "its node. Start it with systemctl"),
        ({"containers": ["A node runs in a container"], "volume": {"a": 1}}, {}, "container. To back up a single"),
        ({"elsewhere": ["", "10.0.0.9"]}, FOREIGN, "The servers of es1 have the addresses 10.0.0.9. Set"),
        ({"elsewhere": [""]}, FOREIGN, "listens on 127.0.0.1 only"),
        ({"elsewhere": [""], "without_systemd": "It has no systemd"}, FOREIGN, "It has no systemd"),
    ],
)
def test_a_host_whose_node_was_not_found_is_refused(own: t.Any, other: t.Any, words: str) -> None:
    with pytest.raises(TaskFailure, match=words):
        adopt.check_servers(find(own, other))


def test_a_spare_host_and_a_single_container_are_accepted() -> None:
    assert adopt.check_servers(find({}, FOREIGN))["authorities"] == "CA\n"
    assert adopt.check_servers(find({"containers": ["A node"], "volume": {"a": 1}}))["authorities"] == ""


def test_the_cas_are_saved_once_unless_the_inventory_has_them(tmp_path: Path) -> None:
    found = adopt.check_servers(find(FOREIGN, FOREIGN, adopt_inventory=f"{tmp_path}/my orders.yml"))
    assert found == {"authorities": "CA\n", "directory": f"{tmp_path}/my-orders-certificates/ca"}
    assert adopt.check_servers(find(FOREIGN, eventstore_certificates="own"))["authorities"] == ""
    assert adopt.check_servers(find(FOREIGN, check=True))["authorities"] == ""


@pytest.mark.parametrize(
    ("found", "group", "command"),
    [
        (FOREIGN, "eventstore", "take_over -i /a.yml --check --diff"),
        ({"servers": [{}]}, "old", "site -i /a.yml --check --diff -e eventstore_inventory_group=old"),
    ],
)
def test_the_next_command_is_named(found: t.Any, group: str, command: str) -> None:
    with mock.patch.object(adopt, "show") as show:
        adopt.report(find(found, adopt_inventory="/a.yml", eventstore_inventory_group=group))
    show.assert_called_with(f"ansible-playbook eventstore.cluster.{command}")


@pytest.mark.parametrize("blank", ["", None])
def test_a_blank_way_back_takes_nothing_over(blank: str | None) -> None:
    known = {"preflight_plan": {"cluster_name": "orders"}}
    take_over.check_direction(make_task(known))
    take_over.check_direction(make_task({**known, "take_over_back": "orders"}))
    with pytest.raises(TaskFailure, match=r"take_over_back is empty.*take_over_back=orders"):
        take_over.find_servers(make_task({**known, "take_over_back": blank}))


@pytest.fixture
def gossip(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    answer = {"ansible_facts": {"es_gossip": {"members": []}}}
    monkeypatch.setattr(Task, "run_step", mock.Mock(return_value=answer))
    return answer


@pytest.mark.usefixtures("gossip")
@pytest.mark.parametrize("wrong", [False, 0])
def test_a_false_way_back_is_a_wrong_name(wrong: object) -> None:
    """The playbook goes back whenever the variable is defined, so the checks may not take it for the way forward."""
    task = find(FOREIGN, hostvars={"es1": {"preflight_look": {"problems": []}}}, take_over_back=wrong)
    with mock.patch.object(
        take_over, "take_over", return_value={"problems": [], "order": [], "turns": {}, "lines": []}
    ) as decide:
        take_over.decide(task)
    assert decide.call_args.kwargs["back"] == str(wrong)


def test_no_host_gets_a_turn_beside_a_problem(gossip: t.Any) -> None:
    task = find(FOREIGN, hostvars={"es1": {"preflight_look": {"problems": []}}}, take_over_changes="orders")
    decision = {"problems": [], "order": ["es1"], "turns": {"es1": {}}, "lines": []}
    with mock.patch.object(take_over, "take_over", return_value=decision) as decide:
        expected = {"order": ["es1"], "turns": {"es1": {}}, "prepared": ["es1"], "state": "started"}
        assert take_over.decide(task) == {**expected, **gossip, "done": "taken over"}
        assert schedule.list_waiting(["es1", "es2"]) == ["es1"]
        assert decide.call_args.kwargs == {"changes": "orders", "stop": "", "back": ""}
        decision["problems"] = [Problem("has-manager", "it has one", "").facts()]
        with pytest.raises(TaskFailure, match=r"Nothing was changed:\s+- has-manager"):
            take_over.decide(task)
