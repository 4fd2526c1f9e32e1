# SPDX-License-Identifier: GPL-3.0-or-later
"""The queries of one task share their TLS connections, because each new one costs two more round trips."""

from __future__ import annotations

import socket
import ssl
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import default_password
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client, sweep, tls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.task import Inventory, route_requests
from tests.doubles import certificates
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.doubles.steps import make_task

ADDRESS = "127.0.69.1:2113"
NODE = Target(Endpoint.parse(ADDRESS), "es1/database")


def trust(*name: str) -> ssl.SSLContext:
    return tls.build_context_from_pem(certificates.authority(*name).certificate_pem.decode())


def log_in(password: str, node: Target = NODE, *authority: str) -> sweep.Result:
    return Admin(trust(*authority), "ops", password).get([node], default_password.CURRENT)[0]


def in_a_task() -> t.ContextManager[None]:
    return route_requests(Inventory("es1", {}, list), lambda: "controller")


def serve(cluster: ScriptedCluster) -> None:
    cluster.serve_tls(ADDRESS, certificates.leaf(NODE.address.host))
    cluster.answer(ADDRESS, "/info", Act(b"{}"))
    cluster.answer(ADDRESS, default_password.CURRENT, Act(b"{}", needs_user=True))


@pytest.fixture
def cluster() -> t.Iterator[ScriptedCluster]:
    with ScriptedCluster({"ops": "right"}) as made:
        serve(made)
        yield made


def test_each_task_needs_one_connection_for_all_its_users(cluster, monkeypatch):
    def act() -> dict[str, object]:
        assert not list(default_password.check_default_password(NODE, trust(), 5))
        return {"statuses": [log_in(password).status for password in ("right", "wrong", "", "right")]}

    for tasks in (1, 2):
        task = make_task({"eventstore_query_from": "controller"})
        monkeypatch.setattr(task, "act", act)
        assert task.run(task_vars=task.variables)["statuses"] == [200, 401, 401, 200]
        assert cluster.connections == {NODE.address: tasks}


def test_an_action_that_a_step_runs_leaves_the_connections_open(cluster):
    with in_a_task():
        with in_a_task():
            assert log_in("right").status == 200
        assert log_in("right").status == 200
    assert cluster.connections == {NODE.address: 1}


def test_no_password_goes_to_a_server_that_only_another_query_trusts(cluster):
    with in_a_task():
        assert log_in("right").status == 200
        assert log_in("right", NODE, "somebody else").error == tls.UNTRUSTED
        assert log_in("right", Target(NODE.address, NODE.name, server_name="other.example.org")).error == tls.WRONG_NAME
    assert cluster.requests == {(NODE.address, default_password.CURRENT): 1}


def test_a_sweep_that_may_examine_the_certificate_has_its_own_connection(cluster):
    with in_a_task():
        assert log_in("right").status == 200
        with sweep.Sweeper(sweep.Access(trust())) as sweeper:
            assert sweeper.sweep([sweep.Request(NODE.address, "/info")], timeout_s=5)[0].status == 200
    assert cluster.connections == {NODE.address: 2}


def test_a_node_that_stops_and_starts_during_a_task_is_seen_to_do_so(cluster):
    with in_a_task():
        assert log_in("right").status == 200
        cluster.refuse(ADDRESS)
        assert log_in("right").error == sweep.REFUSED
        serve(cluster)
        assert log_in("right").status == 200


@pytest.mark.usefixtures("cluster")
def test_a_request_does_not_wait_for_the_acknowledgement_of_the_handshake():
    with client.Connection(NODE.address, client.Deadline(5), tls=trust(), server_name=NODE.address.host) as connection:
        assert connection._socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
