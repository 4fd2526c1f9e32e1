# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that lead out of a paused upgrade can be run as they are printed."""

from __future__ import annotations

import json
import shlex
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv
from ansible.template import Templar

from ansible_collections.eventstore.cluster.plugins.filter.es_plan import es_plan
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Playbook,
    join_list,
    read_remedy,
    split_list,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import refusals, way_back
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note
from tests.support.advice import read_advice

OLD, NEW = "24.10.14", "26.0.3"
VERSIONS = {"es1": OLD, "es2": NEW, "es3": NEW}
NAMES = ["O'Brien", 'size-12"', "sales\\north", "sales,eu", " a b\t", "`id`", "{{ 6 * 7 }}", "{% x", '["a"]', "a=b"]


def make_plan(version: str = NEW, **more: object) -> t.Any:
    shared = {"eventstore_version": version, "eventstore_tls": "insecure", "eventstore_discovery": "seeds", **more}
    return es_plan(list(VERSIONS), {host: {"eventstore_int_ip": f"10.0.0.{host[-1]}", **shared} for host in VERSIONS})


def make_gossip(*, has_quorum: bool = True) -> t.Any:
    members = [{"name": f"{host}/database", "es_version": version} for host, version in VERSIONS.items()]
    return {"members": members, "master": None, "has_quorum": has_quorum, "problems": []}


def list_commands(text: object) -> list[list[str]]:
    return [[" ".join([each.playbook, *each.arguments]) for each in it.commands] for it in read_advice(str(text))]


def read_as_ansible(command: str) -> t.Any:
    """Return the last variable of a printed command."""
    argument = shlex.split(command.split("`")[1])[-1]
    (value,) = (DataLoader().load(argument) if argument.startswith("{") else parse_kv(argument)).values()
    return Templar(DataLoader()).template(value)


@pytest.mark.parametrize("name", NAMES)
def test_any_projection_can_be_ignored(name: str) -> None:
    for names in ([name], ["first", name]):
        remedy = way_back.advise_to_ignore(names)
        given = read_as_ansible(str(remedy))
        assert (given if isinstance(given, list) else split_list(given)) == names
        assert str(read_remedy(json.loads(json.dumps(remedy.facts())))) == str(remedy)


@pytest.mark.parametrize("value", [name for name in NAMES if not name.startswith("[")])
def test_ansible_reads_any_value_unchanged(value: str) -> None:
    assert read_as_ansible(str(Playbook("backup", {"backup_name": value}))) == value


def test_ordinary_names_are_joined_with_commas() -> None:
    assert (join_list(["a", "b"]), split_list("a, b,")) == ("a,b", ["a", "b"])


@pytest.mark.parametrize("is_set", [True, False])
def test_a_pause_of_the_inventory_is_switched_off_by_both_ways_out(is_set: bool) -> None:
    made = make_plan(upgrade_pause=True) if is_set else make_plan()
    paused = " ".join(way_back.format_pause(made, Note(OLD, NEW), ["es1"], []))
    for text in (paused, all_machines.report_half_done_upgrade(make_gossip(), made, {})):
        commands = list_commands(getattr(text, "hint", text))
        assert ["upgrade_pause=false" in command for (command,) in commands] == [is_set, is_set]


def test_a_newer_patch_release_does_not_hide_the_way_back() -> None:
    looks = {host: {"running": [1]} for host in VERSIONS}
    way = refusals.Way([{"from": OLD, "to": NEW}, {"from": NEW, "to": "26.0.4"}])
    refusal = refusals.find_upgrade_refusal(make_gossip(), make_plan("26.0.4"), looks, refusals.Asked(), way)
    assert list_commands(refusal) == [
        [f"rolling_upgrade -e eventstore_version={NEW} -e upgrade_accept={NEW}"],
        [f"rolling_upgrade -e eventstore_version={OLD} -e upgrade_abandon={NEW}"],
    ]
    assert f"with the package of {NEW} in the inventory" in refusal


def advise_without_quorum(**log_ends: int | None) -> list[list[str]]:
    looks = {}
    for host in VERSIONS:
        node = {"name": "database", "has_data": host in log_ends, "log_end": log_ends.get(host), "epoch": 0}
        looks[host] = {"nodes": [node]}
    problem = all_machines.report_half_done_upgrade(make_gossip(has_quorum=False), make_plan(), looks)
    assert problem
    return list_commands(problem.hint)


def test_a_lost_majority_can_continue_with_the_last_log_or_a_backup() -> None:
    restore = f"restore -e eventstore_version={NEW} -e preflight_last_version={NEW} -e {{}} -e stop_cluster=cluster1"
    stop = f"stop -e eventstore_version={NEW} -e stop_cluster=cluster1"
    log, backup = restore.format("restore_until=700"), restore.format("backup_name=latest")
    assert advise_without_quorum(es1=700)[3:] == [[f"{log} --check", stop, log], [f"{backup} --check", stop, backup]]
    assert advise_without_quorum(es1=None)[3:] == [[f"{backup} --check", stop, backup]]


def test_a_majority_with_data_is_only_started() -> None:
    playbooks = [commands[0].split()[0] for commands in advise_without_quorum(es1=700, es2=700)]
    assert playbooks == ["recover", "rolling_upgrade", "rolling_upgrade"]
