# SPDX-License-Identifier: GPL-3.0-or-later
"""What is reported for each answer of ``GET /license``."""

from __future__ import annotations

import json
import typing as t
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import licences
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError

NODES = [Target(Endpoint(f"127.0.240.{number}", 2113), f"n{number}/database") for number in (1, 2, 3)]


def answer(status: int, content: object) -> Mock:
    return Mock(status=status, body=b"" if content is None else json.dumps(content).encode())


def licence(days: object, **more: str) -> Mock:
    return answer(200, {"isExpired": "false", "isValid": "true", "daysRemaining": days, **more})


@pytest.mark.parametrize(
    ("given", "code", "text"),
    [
        (licence("30.00"), "licence-ends-soon", "expires in 30 days"),
        (licence("12,75"), "licence-ends-soon", "expires in 12 days"),
        (licence("0.40"), "licence-ends-soon", "expires in less than 2 days"),
        (licence("0.00", isExpired="true"), "licence-invalid", "has expired"),
        (licence("2,912,077.00", isValid="false"), "licence-invalid", "temporary licence"),
        (answer(404, "Invalid license: Acme.\x1b is suspended"), "licence-invalid", "is suspended"),
    ],
)
def test_a_licence_that_needs_attention(given: Mock, code: str, text: str) -> None:
    (problem,) = licences.check_licences(NODES[:1], Mock(send=Mock(return_value=given)))
    assert (problem.code, problem.where) == (code, "n1/database")
    assert text in problem.text
    assert problem.text.isprintable()


@pytest.mark.parametrize(
    "given",
    [
        *map(licence, ("30.01", "1,005.00", "1.005,00", "1\u202f005,00", "2,912,077.00", "soon", None)),
        answer(404, None),
        answer(404, "Unknown error"),
        answer(500, "Oops"),
        answer(200, []),
    ],
)
def test_a_good_licence_no_key_and_an_unclear_answer_are_no_problem(given: Mock) -> None:
    assert licences.check_licences(NODES[:1], Mock(send=Mock(return_value=given))) == []


def test_a_silent_node_is_skipped_and_a_refused_password_is_not_repeated() -> None:
    send = Mock(side_effect=[GossipError("no answer"), licence("3.00"), licence("300.00")])
    assert [problem.where for problem in licences.check_licences(NODES, Mock(send=send))] == ["n2/database"]
    send = Mock(side_effect=Unauthorized("the password is wrong"))
    assert (licences.check_licences(NODES, Mock(send=send)), send.call_count) == ([], 1)


def test_only_nodes_that_answer_and_can_have_a_key_are_asked() -> None:
    states = [("24.10.14", True), ("23.10.6.0", True), ("26.1.0", False), ("", True)]
    members = [
        {"address": f"127.0.240.{number}:2113", "es_version": version, "answers": answers}
        for number, (version, answers) in enumerate(states, 1)
    ]
    gossip: t.Any = {"members": members}
    chosen = licences.select_nodes([member["address"] for member in members], gossip)
    assert [str(node.address) for node in chosen] == ["127.0.240.1:2113"]


@pytest.mark.parametrize(
    ("version", "size", "given", "codes"),
    [
        ("26.2.3", 1, {}, []),
        ("26.2.3", 1, {"options": {"Licensing": {"LicenseKey": "key"}}}, ["licence-invalid"]),
        ("26.2.3", 1, {"environment": {"KURRENTDB_LICENSING__LICENSE_KEY": "key"}}, ["licence-invalid"]),
        ("26.2.3", 3, {}, ["licence-invalid"]),
        ("26.1.3", 1, {}, ["licence-invalid"]),
    ],
)
def test_a_node_that_needs_no_licence_need_not_reach_the_vendor(
    version: str, size: int, given: dict[str, t.Any], codes: list[str]
) -> None:
    node = {"options": {}, "environment": {}, **given}
    plan: t.Any = {"version": version, "cluster_size": size, "hosts": {"n1": {"nodes": [node]}}}
    admin = Mock(send=Mock(return_value=licence("2,912,077.00", isValid="false")))
    problems = licences.check_licences(NODES[:1], admin, is_free=licences.has_free_licence(plan))
    assert [problem.code for problem in problems] == codes
