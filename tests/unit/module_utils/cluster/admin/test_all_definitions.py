# SPDX-License-Identifier: GPL-3.0-or-later
"""No user is changed before all definitions are checked, and no definition before all users are."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import all_definitions
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import DefaultAcl
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from tests.unit.module_utils.cluster.admin.test_admin_users import Cluster
from tests.unit.module_utils.cluster.admin.test_definition_steps import Scripted

LOGIN, NO_OPS = Wanted("admin", "new"), Wanted("ops", state="absent")


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    made = Cluster(monkeypatch)
    monkeypatch.setattr(all_definitions.Admin, "of", lambda _nodes, *login: made.connect(*login))
    monkeypatch.setattr(all_definitions, "fetch_versions", lambda *_nodes: ["21.6.0"])
    return made


def apply(cluster: Cluster, users: list[Wanted], *wanted: t.Any, check: bool = False) -> dict[str, t.Any]:
    return all_definitions.apply_users_and_definitions(cluster.nodes, None, LOGIN, users, wanted, check=check)


def test_a_new_cluster_gets_its_password_first_and_nothing_in_a_dry_run(cluster: Cluster) -> None:
    dry = apply(cluster, [NO_OPS], Scripted("a", "/a"), check=True)
    assert (len(dry["changes"]), len(dry["diff"]), cluster.sent) == (3, 2, [])
    apply(cluster, [NO_OPS], Scripted("a", "/a", ""))
    assert cluster.sent == ["POST /users/admin/command/reset-password", "DELETE /users/ops", "POST /a"]
    assert apply(cluster, [NO_OPS]) == {"changed": False, "changes": [], "diff": [], "warnings": []}


@pytest.mark.parametrize(
    ("user", "path", "words"),
    [
        (NO_OPS, "refused", "impossible"),
        (Wanted("ops"), "/a", "still changeit"),
        (Wanted("ops", "a:b"), "/a", "locked out"),
    ],
)
def test_one_refusal_leaves_everything_as_it_is(cluster: Cluster, user: Wanted, path: str, words: str) -> None:
    with pytest.raises(ConfigError, match=words):
        apply(cluster, [user], Scripted("a", path, ""))
    assert cluster.sent == []


@pytest.mark.parametrize(("tls", "login"), [("trust", LOGIN), (None, Wanted(""))])
def test_without_users_no_password_is_tried_or_warned_of(cluster: Cluster, tls: t.Any, login: Wanted) -> None:
    result = all_definitions.apply_users_and_definitions(cluster.nodes, tls, login, [], [], check=False)
    assert (result["warnings"], cluster.tried) == ([], [])


def test_definitions_alone_are_sent_with_the_given_password(cluster: Cluster) -> None:
    cluster.users["admin"] |= {"password": "new"}
    apply(cluster, [], Scripted("a", "/a", ""))
    assert cluster.sent == ["POST /a"]


def test_an_acl_may_name_a_group_that_the_same_run_creates(cluster: Cluster) -> None:
    cluster.users[""] = t.cast("t.Any", [{"loginName": "admin"}])  # the answer to GET /users/
    acl = DefaultAcl({"system_streams": {"read": ["staff", "typo"]}})
    assert "has typo," in apply(cluster, [Wanted("ops", "new", groups=["staff"])], acl, check=True)["warnings"][0]
