# SPDX-License-Identifier: GPL-3.0-or-later
"""Reading persistent subscriptions: an answer that is missing or malformed never passes for a drained group."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import Groups, Name, parse_group
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep

NAME = Name("orders", "billing")
INFO = {"eventStreamId": "orders", "groupName": "billing", "readBufferCount": 1}


def connect(*bodies: object, status: int = 200) -> Groups:
    answers = [SimpleNamespace(status=status, body=json.dumps(body).encode()) for body in bodies]
    node: t.Any = SimpleNamespace(
        label="es1",
        ask=lambda *_request, **_how: bodies[0],
        send=lambda *_request, **_how: answers[0],
        get_paths=lambda *_request, **_how: answers,
    )
    return Groups(node, node)


@pytest.mark.parametrize(
    ("info", "field", "value"),
    [
        ({}, "counts", "backlog 1, in flight 0, connections 0"),
        (
            {"status": "Behind", "connections": [{}], "parkedMessageCount": 2},
            "counts",
            "backlog at least 1, in flight 0, connections 1, parked 2",
        ),
        ({"retryBufferCount": 2, "outstandingMessagesCount": 4, "totalInFlightMessages": 8}, "pending", 7),
        ({"retryBufferCount": -1, "totalInFlightMessages": 8}, "pending", 9),
        ({"retryBufferCount": 2**63, "totalInFlightMessages": "8"}, "pending", 1),
        ({"lastCheckpointedEventPosition": "C:5/P:4"}, "checkpoint", (5, 4)),
        ({"lastKnownEventPosition": "0"}, "last_known", (0,)),
        ({"lastProcessedEventNumber": 0}, "checkpoint", ()),
        ({"lastProcessedEventNumber": 3}, "checkpoint", (3,)),
        ({"config": {"startFrom": -1}}, "starts_at_end", True),
        ({"config": {"startFrom": 0, "startPosition": "C:-1/P:-1"}}, "starts_at_end", True),
    ],
)
def test_old_and_new_servers_are_understood(info: dict[str, object], field: str, value: object) -> None:
    assert getattr(parse_group(json.dumps({**INFO, **info}).encode()), field) == value


def test_only_an_answer_about_the_group_is_a_sample_of_it() -> None:
    assert list(connect(INFO).sample([NAME])) == [NAME]
    for body in ([], {**INFO, "readBufferCount": None}, {**INFO, "groupName": "other"}):
        assert connect(body).sample([NAME]) == {}
    assert parse_group(b"") is None


def test_a_malformed_list_does_not_mean_that_there_are_no_groups() -> None:
    assert connect([{**INFO, "connectionCount": 2}]).count_connections() == {NAME: 2}
    assert connect(None).count_connections() == {}
    for body in (1, [INFO, "text", INFO]):
        with pytest.raises(GossipError, match="did not return a list"):
            connect(body).count_connections()


def test_a_failure_says_nothing_about_parked_messages() -> None:
    found = [connect({"entries": [{}]}, status=status).find_parked(NAME) for status in (200, 404, 500)]
    assert found == [True, False, None]


def test_no_template_or_line_break_goes_into_a_suggested_command() -> None:
    assert [Name("orders", group).is_plain for group in ("a b", "{{ a }}", "a\nb")] == [True, False, False]


def test_a_template_in_either_part_keeps_a_name_out_of_commands() -> None:
    assert not Name("{{ stream }}", "billing").is_plain
    assert not Name("orders", "{{ group }}").is_plain


def test_all_groups_are_read_while_the_leader_answers_any(monkeypatch: pytest.MonkeyPatch) -> None:
    names, sweeps = [Name("orders", f"group-{number}") for number in range(2000)], list[int]()

    def answer(_sweeper: object, requests: t.Sequence[sweep.Request], timeout_s: float) -> list[sweep.Result]:
        """Answer as many requests as fit into the time at 160 ms each, but never the one for the first group."""
        sweeps.append(len(requests))
        results = [sweep.Result(error=sweep.TIMEOUT)] * len(requests)
        for number in range(1, min(len(requests), int(timeout_s / 0.16 * sweep.THREADS_PER_SERVER))):
            info = {**INFO, "groupName": requests[number].path.split("/")[3]}
            results[number] = sweep.Result(json.dumps(info).encode(), status=200)
        return results

    monkeypatch.setattr(sweep.Sweeper, "sweep", answer)
    assert list(Groups(Target(Endpoint("10.0.0.1", 2113)), Admin(None)).sample(names)) == names[1:]
    assert sweeps[-1] == 1
