# SPDX-License-Identifier: GPL-3.0-or-later
"""All definitions are checked before the first request, and each request is sent once and then verified."""

from __future__ import annotations

import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import definitions
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Change
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, GossipError
from tests.doubles.waited_time import WaitedTime


class Scripted(definitions.Definition):
    """At each look, needs a request to the next of ``paths``, and then always to the last. An empty one is none."""

    kind, needs = "thing", ("projections", "no projections", "")

    def __init__(self, name: str, *paths: str, state: str = "present") -> None:
        super().__init__(name, {"state": state, "size": 2})
        self.paths = list(paths)

    def look(self, _leader: definitions.Leader) -> definitions.State:
        return {"state": "present", "size": 1, "path": self.paths.pop(0) if self.paths[1:] else self.paths[0]}

    def changes(self, found: t.Any) -> list[Change]:
        if found["path"] == "refused":
            raise self.refusal("impossible", "Correct it")
        return [Change("POST", found["path"], None, "edited")] if found["path"] else []

    def finish(self, _leader: definitions.Leader) -> None:
        self.warnings.append("finished")


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch) -> SimpleNamespace:
    """Stands for the leader and for the connection to it."""
    made = SimpleNamespace(
        label="es1", user="admin", version="26.1.0", sent=[], answers={}, clock=WaitedTime(monkeypatch)
    )
    made.ask = lambda _target, path, **_how: made.answers.get(path)
    made.change = lambda _target, change, _hint: made.sent.append(change.path)
    return made


def apply(node: t.Any, *wanted: Scripted, check: bool = False) -> dict[str, t.Any]:
    return definitions.apply_definitions(node, node, wanted, check=check)


def test_a_dry_run_shows_a_removal_and_sends_nothing(node) -> None:
    result = apply(node, Scripted("a", "delete", state="absent"), Scripted("b", ""), check=True)
    assert (result["changes"], result["diff"][0]["after"], node.sent) == (["thing a: edited"], "", [])


@pytest.mark.parametrize(
    ("second", "info", "words"),
    [
        (("a", ""), {}, "listed twice"),
        (("b", "refused"), {}, "Nothing was changed"),
        (("b", ""), {"projectionsMode": "None"}, "no projections"),
        (("b", ""), {"features": {"projections": False}}, "no projections"),
    ],
)
def test_nothing_is_sent_if_any_entry_is_refused(node, second: tuple[str, str], info: object, words: str) -> None:
    node.answers["/info"] = info
    with pytest.raises(ConfigError, match=words):
        apply(node, Scripted("a", "delete", ""), Scripted(*second))
    assert node.sent == []


@pytest.mark.parametrize(
    ("state", "paths", "sent"),
    [
        ("present", ["create", "create", "/config"], ["create", "/config"]),
        ("absent", ["delete", "again", "again"], ["delete"]),
    ],
)
def test_a_slow_node_gets_no_request_twice(node, state: str, paths: list[str], sent: list[str]) -> None:
    assert apply(node, Scripted("a", *paths, "", state=state))["warnings"] == ["thing a: finished"]
    assert (node.sent, node.clock.now) == (sent, 2)


@pytest.mark.parametrize(
    ("state", "then", "words"),
    [
        ("present", "second", "still has size 1 and not 2"),
        ("absent", "second", "still has it"),
        ("present", "refused", "impossible"),
    ],
)
def test_a_change_that_fails_ends_the_run_with_the_warnings_so_far(node, state: str, then: str, words: str) -> None:
    with pytest.raises(GossipError, match=f"{words}.*thing a: finished") as raised:
        apply(node, Scripted("a", "first", ""), Scripted("b", "second", then, state=state), Scripted("c", "third"))
    assert (node.sent, "Nothing was changed" in str(raised.value)) == (["first", "second"], False)


def test_a_creation_that_the_node_has_ignored_is_explained() -> None:
    assert "state None and not present" in str(Scripted("a").failure(None))


def test_old_and_new_nodes_say_which_projections_they_run(node) -> None:
    assert definitions.Leader(node, node, "").projections_mode == ""
    node.answers["/info/options"] = [{"name": "RunProjections", "value": "System"}, {"name": "Db", "value": "/db"}]
    assert definitions.Leader(node, node, "").projections_mode == "system"
    node.answers["/info"] = {"projectionsMode": "All"}
    assert definitions.Leader(node, node, "").projections_mode == "all"


def test_an_empty_setting_equals_one_that_the_node_omits() -> None:
    wanted = Scripted("a")
    wanted.given = {"text": "", "flag": False}
    assert not wanted.differs({}, "text", "flag")
