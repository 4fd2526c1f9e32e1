# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in node with a licence, and with LDAP or OAuth. No real server has been tried with a key."""

from __future__ import annotations

import contextlib
import json
import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import health, nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin, Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import default_password
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import Target
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.licence_warnings import warn_of_licences
from tests.integration.lab.modern_nodes import ADMIN, OPS, ModernNodes, build, until

IP = "127.0.238.21"
ENDPOINTS = [{"address": f"{IP}:2113", "name": "n1/database"}]
NODE = Target(Endpoint(IP, 2113), "n1/database")
Start = t.Callable[..., ModernNodes]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build("26.1.0", tmp_path_factory.mktemp("program"))


@pytest.fixture
def start(program: Path, tmp_path: Path) -> t.Iterator[Start]:
    with contextlib.closing(ModernNodes(program, tmp_path, [IP])) as made:

        def run(days: int, **options: object) -> ModernNodes:
            made.secure()
            (tmp_path / "1/db").mkdir()
            (tmp_path / "1/db/lab-licence").write_text(str(days), encoding="utf-8")
            made.start(1, **options)
            until("it has users", lambda: "'ops' user added" in made.said(1), timeout_s=60)
            return made

        yield run


def test_with_ldap_commands_are_sent_and_a_wrong_password_is_refused_first(start: Start) -> None:
    made = start(365, AuthenticationType="ldaps")
    cluster = nodes.ClusterPoller(ENDPOINTS, 1, made.tls)()
    assert cluster.master
    nodes.make_command_sender(cluster, made.tls, *ADMIN)(cluster.master, "/admin/node/priority/7")
    until("it has the priority", lambda: json.loads(made.ask(1, "/gossip").body)["members"][0]["nodePriority"] == 7)
    with pytest.raises(Unauthorized, match="password of user admin is wrong"):
        nodes.make_command_sender(cluster, made.tls, "admin", "wrong")
    with pytest.raises(Unauthorized, match=r"ops has no permission.*LdapGroupRoles"):
        Admin(made.tls, *OPS).ask(NODE, "/streams/%24persistentSubscriptionConfig/head")


@pytest.mark.parametrize(("kind", "tried"), [("ldaps", []), ("internal", ["admin", "ops"])])
def test_the_default_password_is_not_tried_on_a_directory(
    start: Start, monkeypatch: pytest.MonkeyPatch, kind: str, tried: list[str]
) -> None:
    made = start(365, AuthenticationType=kind)
    monkeypatch.setattr(default_password, "accepts_default_password", attempt := Mock(return_value=False))
    assert list(default_password.check_default_password(NODE, made.tls, 10)) == []
    assert [call.args[2] for call in attempt.call_args_list] == tried


def test_with_oauth_the_password_is_not_called_wrong(start: Start) -> None:
    made = start(365, AuthenticationType="oauth")
    with pytest.raises(Unauthorized, match="uses OAuth"):
        nodes.make_command_sender(nodes.ClusterPoller(ENDPOINTS, 1, made.tls)(), made.tls, *ADMIN)
    assert "uses OAuth" in Admin(made.tls, *ADMIN).report_refusal(NODE).text


def test_a_licence_that_ends_is_a_problem_in_status_and_a_warning_before_a_change(start: Start) -> None:
    made = start(12)
    plan: t.Any = {"hosts": {}, "cluster_name": "orders", "cluster_size": 1, "version": "26.1.0"}
    found = health.check_health([NODE], None, Admin(made.tls, *ADMIN), plan, [], {}, licensed=[NODE])
    assert [problem.code for problem in found.problems if "licence" in problem.code] == ["licence-ends-soon"]
    action = Mock(variables={}, plan=plan, login=AdminLogin(*ADMIN))
    action.load_trust.return_value = made.tls
    gossip: t.Any = {"members": [{"address": f"{IP}:2113", "es_version": "26.1.0", "answers": True}]}
    (warning,) = warn_of_licences(action, {"endpoints": ENDPOINTS, "tls": {}}, gossip)
    assert warning.startswith("licence-ends-soon: n1/database: the licence expires in 12 days.")
    action.login = AdminLogin()
    assert warn_of_licences(action, {"endpoints": ENDPOINTS, "tls": {}}, gossip) == []
