# SPDX-License-Identifier: GPL-3.0-or-later
"""What stand-in nodes say of their disks and projections, to whom, and what heals them."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health, projections
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook
from lab.node.disk import FREE
from lab.node.modern.projections import FAULTS, NAMES
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, build, until

IP = "127.0.68.1"
MIB = 1024 * 1024


def planned(**options: object) -> t.Any:
    return {"hosts": {"n1": {"nodes": [{"name": "database", "options": options}]}}}


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build("26.1.0", tmp_path_factory.mktemp("program"))


@pytest.fixture
def start(program: Path, tmp_path: Path) -> t.Iterator[t.Callable[..., ModernNodes]]:
    """One node over TLS, with files in its data before it starts."""
    nodes = ModernNodes(program, tmp_path, [IP], RunProjections="All", StartStandardProjections=True)
    nodes.secure()

    def run(**files: str) -> ModernNodes:
        (tmp_path / "1/db").mkdir(parents=True)
        for name, text in files.items():
            (tmp_path / "1/db" / name.replace("_", "-")).write_text(text)
        nodes.start(1)
        until("it leads and has users", lambda: nodes.ask(1, "/users/$current", user=ADMIN).status == 200)
        return nodes

    yield run
    nodes.close()


@pytest.fixture(autouse=True)
def soon(monkeypatch: pytest.MonkeyPatch) -> None:
    """The node needs a second after an election, and no request until then gets an answer."""
    monkeypatch.setattr(projections, "CONFIRM_S", 4.0)
    monkeypatch.setattr(projections, "ANSWER_S", 1.2)


def look(nodes: ModernNodes, password: str = ADMIN[1], *enable: str, **options: object) -> health.Health:
    node = Target(Endpoint(IP, 2113), "n1/database")
    admin = Admin(nodes.tls, ADMIN[0], password)
    return health.check_health(
        [node], node, admin, planned(**options), enable, {f"{IP}:2113": "26.1.0"}, watch=health.Watch(0.5)
    )


def codes(found: health.Health) -> list[str]:
    return [each.code for each in found.problems]


def statuses(nodes: ModernNodes) -> dict[str, str]:
    listed = nodes.ask(1, "/projections/any", user=ADMIN).json()["projections"]
    return {each["name"]: each["status"] for each in listed}


def test_a_projection_that_was_too_slow_once_is_named_and_enabled_again(start: t.Callable[..., ModernNodes]) -> None:
    nodes = start(**{FAULTS: "$streams"})
    found = look(nodes)
    assert codes(found) == ["projections-faulted"]
    assert found.problems[0].text.startswith("$streams is Faulted (Enabled): An error occurred")
    assert "ProjectionExecutionTimeout" in found.problems[0].hint
    assert sorted(found.running) == sorted(set(NAMES) - {"$streams"})
    assert look(nodes, ADMIN[1], "$by_category").enabled == []  # it was not one of those that ran
    assert statuses(nodes)["$streams"] == "Faulted (Enabled)"
    found = look(nodes, ADMIN[1], *NAMES)
    assert (codes(found), found.enabled) == (["projections-enabled"], ["$streams"])
    assert set(statuses(nodes).values()) == {"Running"}


def test_a_stalled_projection_is_reported_and_restarted(start: t.Callable[..., ModernNodes]) -> None:
    nodes = start(**{FAULTS: "stall:$streams"})
    found = look(nodes)
    assert (codes(found), statuses(nodes)["$streams"]) == (["projections-stalled"], "Running")
    assert "$streams" not in found.running
    found = look(nodes, ADMIN[1], "*")
    assert (codes(found), found.enabled) == (["projections-enabled"], ["$streams"])
    assert codes(look(nodes)) == []


def test_projections_that_work_are_left_alone_whatever_they_show(start: t.Callable[..., ModernNodes]) -> None:
    nodes = start(lab_projections="recovered:$by_category misreported:$streams")
    assert codes(look(nodes, ADMIN[1], "*")) == ["projections-misreported"]
    assert statuses(nodes)["$streams"] == "Faulted/Running (Enabled)"


def test_the_fault_of_all_is_one_problem_and_all_are_enabled(start: t.Callable[..., ModernNodes]) -> None:
    nodes = start(**{FAULTS: "*"})
    found = look(nodes)
    assert codes(found) == ["projections-faulted"]
    assert "EventReaderCoreService is stopped" in found.problems[0].text
    assert sorted(look(nodes, ADMIN[1], "*").enabled) == sorted(NAMES)
    assert set(statuses(nodes).values()) == {"Running"}


def test_a_full_disk_and_what_is_seen_without_a_user_or_with_a_wrong_password(
    start: t.Callable[..., ModernNodes],
) -> None:
    nodes = start(**{FREE: str(300 * MIB)})
    assert (codes(look(nodes)), look(nodes).free) == (["disk-nearly-full"], {"n1/database": 300 * MIB})
    (nodes.directory / "1/db" / FREE).write_text(str(12 * MIB))
    found = look(nodes)
    assert codes(found) == ["disk-full"]
    assert "the disk of n1/database has 12 MiB left" in found.problems[0].text
    found = look(nodes, "")
    assert (codes(found), found.needs_user, found.free) == ([], True, {})
    found = look(nodes, "not-set-yet")
    assert (codes(found), found.problems[0].remedies[0].commands) == (["options-unknown"], (Playbook("users"),))
    assert "wrong" not in found.problems[0].text
    stranger = Admin(nodes.tls, "nobody", "wrong").report_refusal(Target(Endpoint(IP, 2113), "n1/database"))
    assert "the password of user nobody is wrong" in stranger.text


def test_a_node_without_a_licence_scavenges_nothing_by_itself(start: t.Callable[..., ModernNodes]) -> None:
    nodes = start()
    assert codes(look(nodes)) == []
    found = look(nodes, AutoScavenge={"Enabled": True})
    assert [(each.code, each.where) for each in found.problems] == [("auto-scavenge-off", "n1/database")]
