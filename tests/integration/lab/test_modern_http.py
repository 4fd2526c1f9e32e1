# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of a single node, against those of real servers 23.10.6 and 24.10.4."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from tests.integration.lab.modern_nodes import ADMIN, OPS, ModernNodes, ask_over, build, connect, until

MEASURED = json.loads(Path(__file__).with_name("http_codes.json").read_text(encoding="utf-8"))
COLUMNS = MEASURED["of"]
IP = "127.0.42.11"
PLAIN = ("plain", "secret")
ASKING = {
    "no one": None,
    "admin with a wrong password": ("admin", "wrong"),
    "an unknown user": ("nobody", "secret"),
    "admin": ADMIN,
    "ops": OPS,
    "a user in the group readers": PLAIN,
}
# What the stand-in does not have.
LEFT_OUT = ("/histogram", "/stats/replication")

pytestmark = pytest.mark.slow  # unit/lab/test_node_web.py


@pytest.fixture(scope="module", params=COLUMNS)
def column(request: pytest.FixtureRequest) -> str:
    return t.cast("str", request.param)


@pytest.fixture(scope="module")
def node(column: str, tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[ModernNodes]:
    directory = tmp_path_factory.mktemp("node")
    nodes = ModernNodes(build(column.split()[0], directory), directory, [IP], EnableAtomPubOverHttp=False)
    if "TLS" in column:
        nodes.secure()
    try:
        nodes.start()
        until("it leads", lambda: nodes.state(1) == "leader" and nodes.ask(1, "/health/live").status == 204)
        if "TLS" in column:
            until("there are users", lambda: nodes.ask(1, "/users/$current", user=OPS).status == 200)
            body = json.dumps({"loginName": PLAIN[0], "password": PLAIN[1], "fullName": "", "groups": ["readers"]})
            assert nodes.ask(1, "/users", "POST", user=ADMIN, body=body.encode()).status == 201
        yield nodes
    finally:
        nodes.close()


def test_codes_are_those_of_a_real_server(node: ModernNodes, column: str) -> None:
    """``/metrics`` was asked for JSON, which it does not have, on 23.10.6 with TLS alone."""
    wrong = {}
    connection = connect(IP, tls=node.tls)
    for endpoint, codes in MEASURED["endpoints"].items():
        method, _blank, path = endpoint.partition(" ")
        if path.startswith(LEFT_OUT):
            continue
        accept = "*/*" if path == "/metrics" and column != "23.10.6 with TLS" else "application/json"
        measured = codes[COLUMNS.index(column)]
        expected = measured if isinstance(measured, list) else [measured] * len(ASKING)
        headers = {"Accept": accept}
        got = [ask_over(connection, path, method, user=user, headers=headers).status for user in ASKING.values()]
        if got != expected:
            wrong[endpoint] = (expected, got)
    connection.close()
    assert wrong == {}
