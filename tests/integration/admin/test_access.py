# SPDX-License-Identifier: GPL-3.0-or-later
"""The default ACL and the users that a deployment and a restore apply, over real sockets."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import access, streams
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.all_definitions import (
    apply_users_and_definitions,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.nodes import find_living_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Users, Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from tests.doubles.admin import Nodes, User

VERSION = "4.1.4"
OPEN = {"user_streams": {right: ["$all"] for right in streams.RIGHTS}}
OWN = {"user_streams": {right: ["shop"] for right in streams.RIGHTS}}
SHOP = Wanted("shop", "secret", groups=["writers"])


@pytest.fixture
def nodes() -> t.Iterator[Nodes]:
    with Nodes({"127.0.233.1": "Master"}, version=f"{VERSION}.0") as made:
        yield made


def connect(nodes: Nodes, *users: Wanted, acl: access.Acl | None = None) -> access.Access:
    living = find_living_nodes(nodes.endpoints, None)
    return access.Access(living[0], VERSION, Users(living, None, "admin", "changeit", [VERSION]), users, acl or {})


def add_user(nodes: Nodes, name: str, user: User) -> None:
    nodes.users[name] = user
    nodes.forget_history()


def read_rights(nodes: Nodes) -> t.Any:
    status, page = nodes.definitions.answer("GET", "/streams/$settings?embed=body", None)
    return json.loads(page["entries"][0]["data"])["$userStreamAcl"] if status == 200 else None


def test_a_new_cluster_gives_its_streams_to_all_listed_users_in_every_run(nodes: Nodes) -> None:
    assert connect(nodes).close() == ["default ACL: set"]
    assert read_rights(nodes) == {key: ["clients"] for key in ("$r", "$w", "$d", "$mr", "$mw")}
    listed = SHOP, Wanted("ops"), Wanted("boss", "secret", groups=["$admins"])
    connect(nodes, *listed).update(check=False)
    groups = [nodes.users[name].groups for name in ("shop", "ops", "boss")]
    assert groups == [["clients", "writers"], ["$ops", "clients"], ["$admins"]]
    assert connect(nodes, *listed).update(check=False) == ([], [])
    assert connect(nodes, *listed).compare() == []


def test_a_new_cluster_closes_the_rights_that_its_acl_leaves_out(nodes: Nodes) -> None:
    connect(nodes, acl={"user_streams": {"read": ["$all"], "delete": [], "write": None}}).close()
    assert read_rights(nodes) == {"$r": ["$all"], "$w": ["clients"], "$d": [], "$mr": ["clients"], "$mw": []}


@pytest.mark.parametrize("acl", [OPEN, OWN, {"user_streams": {"write": ["clients"]}}])
def test_nobody_joins_a_group_that_the_acl_lacks_or_that_is_the_operators(nodes: Nodes, acl: access.Acl) -> None:
    connect(nodes, acl=acl).close()
    connect(nodes, SHOP).update(check=False)
    assert (nodes.users["shop"].groups, set(nodes.users)) == (["writers"], {"admin", "ops", "shop"})


def test_a_repeated_creation_keeps_an_acl_that_was_written_since(nodes: Nodes) -> None:
    connect(nodes, acl={"user_streams": {"delete": []}}).apply_all()
    assert (connect(nodes).close(), read_rights(nodes)["$r"]) == ([], ["$all"])


def test_the_group_ends_with_its_acl_in_one_run(nodes: Nodes) -> None:
    connect(nodes).close()
    living = find_living_nodes(nodes.endpoints, None)
    listed = [SHOP, Wanted("ops", "other")]
    for is_changed in (True, False):
        login, acl = Wanted("admin", "new"), streams.DefaultAcl(OWN)
        assert apply_users_and_definitions(living, None, login, listed, [acl], check=False)["changed"] == is_changed
        assert nodes.users["shop"].groups == ["writers"]


def test_the_group_stays_where_the_acl_cannot_be_read(nodes: Nodes) -> None:
    connect(nodes).accounts.mark_clients()
    connect(nodes, SHOP).update(check=False)
    assert nodes.users["shop"].groups == ["clients", "writers"]


def test_an_update_applies_the_rest_and_leaves_passwords_and_the_acl(nodes: Nodes) -> None:
    add_user(nodes, "shop", User("its own", []))
    add_user(nodes, "former", User("secret", ["$admins"]))
    cluster = connect(nodes, SHOP, Wanted("former", state="absent"), Wanted("new", "secret"), acl=OWN)
    dry_run = cluster.update(check=True)
    assert nodes.changes() == []
    changes, problems = cluster.update(check=False)
    assert (changes, problems) == dry_run
    assert changes == ["shop: name and groups", "former: removed", "new: created"]
    assert (nodes.users["shop"].password, read_rights(nodes)) == ("its own", None)
    assert "the password of shop is not" in problems[0].text
    assert "cluster.users" in str(problems[0].remedies[0])
    assert "cluster.definitions" in str(problems[1].remedies[0])


@pytest.mark.parametrize(("stored", "count"), [("secret", 0), ("its own", 1)])
def test_an_update_enables_a_user_with_the_password_that_it_had(nodes: Nodes, stored: str, count: int) -> None:
    add_user(nodes, "shop", User(stored, ["writers"], is_disabled=True))
    changes, problems = connect(nodes, SHOP).update(check=False)
    assert (changes, len(problems), nodes.users["shop"].password) == (["shop: enabled"], count, stored)


def test_old_nodes_are_told_to_forget_the_groups_of_a_user(nodes: Nodes) -> None:
    add_user(nodes, "shop", User("secret", ["$admins"]))
    connect(nodes, SHOP).update(check=False)
    assert nodes.changes() == ["PUT /users/shop", "POST /streams/$users-password-notifications"]


def test_a_restored_database_gets_passwords_and_the_acl(nodes: Nodes) -> None:
    add_user(nodes, "shop", User("older", ["writers"]))
    cluster = connect(nodes, SHOP, acl=OWN)
    assert [problem.code for problem in cluster.compare()] == ["drift", "drift"]
    assert cluster.apply_all() == ["default ACL: set", "shop: password"]
    assert (nodes.users["shop"].password, read_rights(nodes)["$r"], cluster.compare()) == ("secret", ["shop"], [])


def test_without_atompub_only_an_open_acl_passes_and_users_are_still_removed(nodes: Nodes) -> None:
    nodes.features = {"atomPub": False}
    assert connect(nodes, acl=OPEN).update(check=False) == ([], [])
    with pytest.raises(ConfigError, match="EnableAtomPubOverHttp"):
        connect(nodes, Wanted("ops", state="absent"), acl=OWN).apply_all()
    assert "ops" not in nodes.users


@pytest.mark.parametrize(
    ("version", "acl", "is_needed"),
    [
        ("5.0.11", {}, False),
        ("22.10.5", {}, True),
        ("22.10.5", OPEN, False),
        ("23.6.0", {}, False),
        ("26.1.0", OWN, True),
    ],
)
def test_atompub_is_needed_to_write_an_acl(version: str, acl: access.Acl, is_needed: bool) -> None:
    assert access.needs_atompub(version, acl) == is_needed


def test_a_cluster_is_open_until_it_has_an_acl(nodes: Nodes) -> None:
    assert [problem.code for problem in connect(nodes).check_closed()] == ["access-differs"]
    assert connect(nodes, acl=OPEN).check_closed() == []
    connect(nodes).close()
    assert connect(nodes).check_closed() == []
