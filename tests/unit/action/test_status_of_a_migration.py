# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook status of either cluster names the phase of a migration and the live cluster."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview, summary
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import progress
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import findings
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.migration_status import add_migration
from tests.doubles import pages
from tests.doubles.gossip.answers import REFUSED, judge, node

State = dict[str, t.Any]
NAMES = {"old": "orders", "new": "orders26", "trial": "trial26"}
SWITCH, BACK = "group=new -e stop_cluster=orders`", "group=new -e migrate_back=true`"


def hold_for(group: str) -> State:
    arguments = holds.Migration(group, "orders", NAMES[group]).to_arguments()
    return {"running": False, "hold": holds.Hold("migrate", "ann", "noon", arguments)._asdict()}


RUNS, HELD = {"running": True}, hold_for("new")


def show(group: str, **states: State | None) -> tuple[str, bool]:
    """Return the text and the health. Each group has one host of its name, which is silent if its state is None."""
    nodes = {host: [{"name": "database", **state}] if state else [] for host, state in states.items()}
    hostvars = {}
    for host in states:
        hostvars[host] = {
            "eventstore_cluster_name": NAMES[host],
            "eventstore_migrate_from": "" if host == "old" else "old",
        }
    variables = {
        "eventstore_inventory_group": group,
        "groups": {"all": list(states), **{host: [host] for host in states}},
        "hostvars": hostvars,
        "ansible_play_hosts_all": list(states),
    }
    plan = {"cluster_name": NAMES[group], "hosts": {group: {}}}
    action = SimpleNamespace(variables=variables, plan=plan, resolve=lambda value: value)
    gossip = pages.healthy() if states[group]["running"] else judge(*(node(number, REFUSED) for number in (1, 2, 3)))
    with mock.patch.object(findings, "recall_status", lambda host: {"partner_nodes": nodes[host]}):
        shown = add_migration(action, gossip, {group: {"nodes": nodes[group]}})
    lines = overview.format_cluster_table(shown, pages.plan("host1", "host2", "host3"), is_status=True)
    return "\n".join(line.text for line in lines), shown["healthy"]


def in_phase(phase: str, state: State) -> State:
    return {**state, "migration_phase": phase}


@pytest.mark.parametrize("group", ["old", "new"])
@pytest.mark.parametrize(
    ("phase", "old", "new", "said", "command"),
    [
        ("copying", RUNS, HELD, "being prepared. orders is the live cluster", ""),
        ("switching", HELD, HELD, "the switch has not finished. No node of orders runs", SWITCH),
        ("started", HELD, RUNS, "the switch has not finished. orders26 is the live cluster", SWITCH),
        ("finished", HELD, RUNS, "finished. orders26 is the live cluster", ""),
        ("finished", HELD, HELD, "finished, but new nodes are held. No node of orders26 runs", BACK),
        ("returning", RUNS, HELD, "the return has not finished. orders is the live cluster", BACK),
        ("abandoned", RUNS, HELD, "undone. orders is the live cluster", ""),
        ("unknown", HELD, RUNS, "the phase is unknown", ""),
    ],
)
def test_each_phase(group: str, phase: str, old: State, new: State, said: str, command: str) -> None:
    text, is_healthy = show(group, old=old, new=in_phase(phase, new))
    assert f"Migration from orders to orders26: {said}" in text
    assert is_healthy == ({"old": old, "new": new}[group] is RUNS)
    assert not any(word in text for word in ("NO QUORUM", "no-answer", "no-master"))
    assert command in text
    assert ("cluster.migrate" in text) == bool(command or not is_healthy)


@pytest.mark.parametrize("group", ["old", "new"])
@pytest.mark.parametrize(
    ("phase", "old", "new", "command"),
    [
        ("finished", HELD | RUNS, RUNS, SWITCH),
        ("finished", RUNS, RUNS, SWITCH),
        ("abandoned", RUNS, HELD | RUNS, BACK),
    ],
)
def test_two_running_clusters_fail(group: str, phase: str, old: State, new: State, command: str) -> None:
    text, is_healthy = show(group, old=old, new=in_phase(phase, new))
    assert (is_healthy, "held-node-runs" in text, "BOTH" in text, command in text) == (False, True, True, True)


@pytest.mark.parametrize(
    ("phase", "old", "new", "live", "first", "second"),
    [("returning", HELD, RUNS, "orders26", SWITCH, BACK), ("started", RUNS, HELD, "orders", BACK, SWITCH)],
)
def test_the_running_cluster_counts_if_a_record_is_behind(
    phase: str, old: State, new: State, live: str, first: str, second: str
) -> None:
    text = show("new", old=old, new=in_phase(phase, new))[0]
    assert f"{live} is the live cluster" in text
    assert text.index(first) < text.index(second)


def test_site_says_that_a_switch_may_have_left_both_clusters_down() -> None:
    new = progress.Side("orders26", {"new/database": in_phase("switching", HELD)})
    found = progress.describe(new.migration, progress.Side("orders"), new)
    gossip = progress.add_to_report({**judge(node(1, REFUSED)), "watched": None}, new, found, is_new=True)
    plan = {"cluster_name": "orders26", "hosts": {}}
    told = summary.summarise_play(gossip, plan, [], [], {}, done="deployed", check=False, not_met="", version=False)
    assert all(words in told["lines"][-1] for words in ("the switch has not finished", "may be down", SWITCH))


def test_the_other_cluster_may_be_unknown() -> None:
    text, is_healthy = show("old", old=HELD | RUNS)
    assert (is_healthy, SWITCH in text, "the nodes of orders26" in text) == (False, True, True)
    text, is_healthy = show("new", old=None, new=in_phase("finished", RUNS))
    assert (is_healthy, "the nodes of orders on old" in text) == (True, True)


def test_a_trial_cluster_is_not_taken_for_the_live_one() -> None:
    states = {"old": HELD, "trial": in_phase("copying", hold_for("trial")), "new": in_phase("finished", RUNS)}
    assert "orders26 is the live cluster" in show("old", **states)[0]
    assert "because orders is held for orders26" in show("trial", **states)[0]
    assert "cluster.migrate" not in show("trial", **states)[0]
    assert "not possible" in show("new", old=HELD, new=in_phase("copying", HELD))[0]  # it has the same names


@pytest.mark.parametrize("group", ["old", "new"])
def test_both_clusters_run_until_the_first_preparation(group: str) -> None:
    text, is_healthy = show(group, old=RUNS, new=RUNS)
    assert (is_healthy, "igration" in text) == (True, False)


def test_the_vault_of_the_other_cluster_is_not_needed() -> None:
    class Locked(dict[str, object]):
        def __missing__(self, _host: str) -> object:
            raise AnsibleError("Attempting to decrypt but no vault secrets found")

    variables = {
        "eventstore_inventory_group": "new",
        "groups": {"all": ["old", "new"], "old": ["old"], "new": ["new"]},
        "hostvars": Locked(new={"eventstore_migrate_from": "old"}),
        "ansible_play_hosts_all": ["new"],
    }
    plan = {"cluster_name": "orders26", "hosts": {"new": {}}}
    action = SimpleNamespace(variables=variables, plan=plan, resolve=lambda value: value)
    looks = {"new": {"nodes": [{"name": "database", **in_phase("finished", RUNS)}]}}
    shown = add_migration(action, pages.healthy(), looks)
    assert (shown["healthy"], shown["unchecked"][-1].endswith(" on old")) == (True, True)
