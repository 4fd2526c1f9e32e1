# SPDX-License-Identifier: GPL-3.0-or-later
"""What is asked of a node for each difference between a user as it is and as it shall be."""

from __future__ import annotations

import contextlib
import copy
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import users
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Change
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import (
    GONE,
    State,
    Wanted,
    plan_user_changes,
    read,
    require_readable,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, GossipError
from tests.doubles.waited_time import WaitedTime

IS: State = {"full_name": "Orders", "groups": ["writers"], "state": "present"}
OFF: State = {**IS, "state": "disabled"}
OTHERWISE = {"password": "another one"}
CREATE = ("POST", "/users/")
RESET = ("POST", "/users/orders/command/reset-password")
PUT, DELETE = ("PUT", "/users/orders"), ("DELETE", "/users/orders")
DISABLE, ENABLE = ("POST", "/users/orders/command/disable"), ("POST", "/users/orders/command/enable")


@pytest.mark.parametrize(
    ("wanted", "found", "expected"),
    [
        ({}, IS, []),
        ({"password": "new"}, IS, []),
        ({"password": "new"}, IS | OTHERWISE, [RESET]),
        ({"full_name": "Orders", "groups": ("writers",)}, IS, []),
        ({"groups": ("writers", "writers")}, IS, []),
        ({"groups": ()}, IS, [PUT]),
        ({"full_name": "Service"}, IS, [PUT]),
        ({"state": "disabled"}, IS, [DISABLE]),
        ({"state": "disabled", "password": "new"}, OFF, []),  # which cannot be tried
        ({}, OFF, [ENABLE]),
        ({"password": "new"}, OFF | OTHERWISE, [ENABLE, RESET]),
        ({"state": "absent"}, IS, [DELETE]),
        ({"state": "absent"}, GONE, []),
        ({"password": "new", "groups": ("writers",)}, GONE, [CREATE]),
        ({"password": "new", "state": "disabled"}, GONE, [CREATE, DISABLE]),
    ],
)
def test_each_difference_has_its_request(
    wanted: dict[str, t.Any], found: State, expected: list[tuple[str, str]]
) -> None:
    assert [(change.method, change.path) for change in plan_user_changes(Wanted("orders", **wanted), found)] == expected


def test_a_new_user_is_sent_with_all_four_fields() -> None:
    """Without one of them, no answer ever comes (measured)."""
    (change,) = plan_user_changes(Wanted("orders", "new"), GONE)
    assert change.body == {"loginName": "orders", "fullName": "orders", "groups": [], "password": "new"}


def test_what_is_not_given_is_kept() -> None:
    """The request replaces both fields (measured)."""
    (change,) = plan_user_changes(Wanted("orders", full_name="Service"), IS)
    assert change.body == {"fullName": "Service", "groups": ["writers"]}


def test_a_new_user_needs_a_password() -> None:
    with pytest.raises(ConfigError, match="users, orders: there is no such user yet"):
        plan_user_changes(Wanted("orders"), GONE)


def test_a_name_is_no_path() -> None:
    assert plan_user_changes(Wanted("a/b?c", state="absent"), IS)[0].path == "/users/a%2Fb%3Fc"


def test_a_diff_has_no_password() -> None:
    wanted = Wanted("orders", "PLANTED")
    after = wanted.after(IS | OTHERWISE)
    assert "PLANTED" not in f"{wanted} {after}"
    assert after["password"] != OTHERWISE["password"]


def entry(**given: t.Any) -> dict[str, t.Any]:
    return {"name": "orders", "password": None, "full_name": None, "groups": None, "state": "present", **given}


@pytest.mark.parametrize(
    ("entries", "problem"),
    [
        ([entry(name="a:b")], "a name without a colon"),
        ([entry(name="")], "a name without a colon"),
        ([entry(password="")], "the password is empty"),
        ([entry(name="a\tb")], "a name without a colon"),
        ([entry(name="a%2Fb")], "another name"),
        ([entry() | {"password": "new\n"}], "line break"),
        ([entry(), entry()], "listed twice"),
        ([entry(name="admin", state="absent")], "it would be locked out"),
        ([entry(name="admin", state="disabled")], "it would be locked out"),
        ([entry(name="admin", groups=["$ops"])], "it would be locked out"),
    ],
)
def test_what_would_lock_someone_out_is_refused(entries: list[dict[str, t.Any]], problem: str) -> None:
    with pytest.raises(ConfigError, match=problem):
        read(entries, "admin")


def test_the_administrator_may_change_its_password() -> None:
    changed = entry(name="admin", groups=["$admins"]) | {"password": "new"}
    assert read([changed], "admin") == [Wanted("admin", "new", groups=["$admins"])]


@pytest.mark.parametrize(
    ("version", "password", "is_read"),
    [
        ("5.0.11", "a:b", True),
        ("20.6.0", "a:b", False),
        ("21.6.0", "a:b", False),
        ("21.10.0", "a:b", True),
        ("23.6.0", "gr\u00fcn", False),
        ("23.10.0", "gr\u00fcn", True),
        ("20.10.6", "plain", True),
    ],
)
def test_a_password_that_nodes_cannot_read_is_refused(version: str, password: str, is_read: bool) -> None:
    users = [Wanted("ops", password), Wanted("gone", "\u00fc:", state="absent"), Wanted("kept")]
    if is_read:
        require_readable(users, [version])
        return
    with pytest.raises(ConfigError, match="ops would be locked out") as caught:
        require_readable(users, ["23.10.6", version])
    assert password not in str(caught.value)
    assert ("without a colon" in str(caught.value)) == (":" in password)


class Cluster:
    """Two nodes with the users of a new database. ``sent``: the changes. ``tried``: the passwords of logins."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.users: dict[str, State] = {name: {"password": "changeit"} for name in ("admin", "ops")}
        self.nodes: list[t.Any] = [SimpleNamespace(label=name, users=self.users) for name in ("es1", "es2")]
        self.sent: list[str] = []
        self.tried: list[str] = []
        WaitedTime(monkeypatch)
        monkeypatch.setattr(users, "Admin", self.connect)
        monkeypatch.setattr(
            users.default_password,
            "accepts_default_password",
            lambda node, tls, name, _timeout_s: self.connect(tls, name, "changeit").knows_password(node),
        )

    def connect(self, _tls: object, user: str, password: str) -> SimpleNamespace:
        def knows_password(node: t.Any) -> bool:
            self.tried.append(password)
            return (
                user in node.users and node.users[user]["password"] == password and not node.users[user].get("disabled")
            )

        def ask(node: t.Any, path: str, **_how: object) -> object:
            if user and not knows_password(node):
                raise GossipError("wrong password")
            found = node.users.get(path.removeprefix("/users/"))
            return found and {"data": found}

        def change(node: t.Any, made: Change, *_hint: str) -> None:
            assert (node.label, user, knows_password(node)) == ("es1", "admin", True)
            self.sent.append(f"{made.method} {made.path}")
            if made.path.startswith("/users/"):
                self._apply(made.path.split("/")[2], made.text, made.body)

        return SimpleNamespace(
            user=user,
            version="21.6.0",
            knows_password=knows_password,
            ask=ask,
            change=change,
            refusal=lambda _node: GossipError("wrong password"),
        )

    def _apply(self, name: str, text: str, body: t.Any) -> None:
        if text == "removed":
            del self.users[name]
        elif text == "password":
            self.users[name]["password"] = body["newPassword"]
        else:
            self.users.setdefault(name or body["loginName"], {}).update(body or {"disabled": text == "disabled"})

    def bring(self, *wanted: Wanted, check: bool = False) -> dict[str, t.Any]:
        return users.Users(self.nodes, None, "admin", "changeit").bring(wanted, check=check)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    return Cluster(monkeypatch)


def test_another_user_may_be_removed_while_the_administrator_keeps_its_groups() -> None:
    assert len(read([entry(name="admin"), entry(state="absent")], "admin")) == 2


@pytest.mark.parametrize(
    ("user", "stored", "listed", "tried", "outcome"),
    [
        ("admin", "old", "new", "old", True),
        ("admin", "new", "new", "old new", True),
        ("admin", "changeit", "new", "old new changeit", False),
        ("admin", "other", None, "old changeit", None),
        ("ann", "changeit", None, "old", None),
    ],
)
def test_a_login_tries_only_the_own_passwords_and_the_default(
    cluster: Cluster, user, stored, listed, tried, outcome
) -> None:
    cluster.users[user] = {"password": stored}
    with contextlib.nullcontext() if outcome is not None else pytest.raises(GossipError, match="wrong password"):
        assert (
            users.Users(cluster.nodes, None, user, "old").log_in([Wanted("ops", "other"), Wanted(user, listed)])
            is outcome
        )
    assert cluster.tried == tried.split()


@pytest.mark.parametrize(
    ("wanted", "line", "defaults"),
    [
        (Wanted("ops", state="absent"), "ops: removed", ["admin"]),
        (Wanted("ops", "new", state="disabled"), "ops: disabled", ["admin"]),
        (Wanted("ops", "new"), "ops: password", ["admin"]),
        (Wanted("admin", groups=["$admins"]), "admin: name and groups", ["admin", "ops"]),
    ],
)
def test_a_dry_run_predicts_the_change_and_a_second_run_makes_none(cluster: Cluster, wanted, line, defaults) -> None:
    dry = cluster.bring(wanted, check=True)
    assert (dry["changes"], dry["default_passwords"], cluster.sent) == ([line], defaults, [])
    assert cluster.bring(wanted) == dry
    assert (cluster.bring(wanted)["changed"], len(cluster.sent)) == (False, 1)


def test_the_administrator_goes_on_with_the_password_that_is_listed_last(cluster: Cluster) -> None:
    cluster.bring(Wanted("admin", "first"), Wanted("admin", "last"), Wanted("admin"), Wanted("ops", state="absent"))
    assert (cluster.users, len(cluster.sent)) == ({"admin": {"password": "last"}}, 2)


def test_a_password_that_is_set_back_to_the_default_is_reported(cluster: Cluster) -> None:
    cluster.users["ops"] |= {"password": "other"}
    assert "ops" in cluster.bring(Wanted("ops", "changeit"))["default_passwords"]


ENCRYPTED = "ENC[AES256_GCM,data:c2VjcmV0,iv:aXY=,tag:dGFn,type:str]"


@pytest.mark.parametrize("name", ["admin", "ops", "new"])
def test_the_encrypted_text_of_sops_does_not_become_a_password(cluster: Cluster, name: str) -> None:
    with pytest.raises(ConfigError, match="encrypted text of SOPS"):
        cluster.bring(Wanted(name, ENCRYPTED))
    assert cluster.sent == []


def test_a_user_who_has_that_text_as_its_password_can_keep_it_or_lose_it(cluster: Cluster) -> None:
    cluster.users["ops"] |= {"password": ENCRYPTED}
    assert not cluster.bring(Wanted("ops", ENCRYPTED))["changed"]
    assert cluster.bring(Wanted("ops", "decrypted"))["changes"] == ["ops: password"]


def test_no_user_is_removed_if_a_later_entry_is_refused(cluster: Cluster) -> None:
    with pytest.raises(ConfigError, match="line break"):
        cluster.bring(Wanted("ops", state="absent"), Wanted("admin", "new\n"))
    assert cluster.sent == []


@pytest.mark.parametrize("wanted", [Wanted("ops", state="absent"), Wanted("admin", "new")])
def test_a_node_that_misses_a_change_is_named(cluster: Cluster, wanted: Wanted) -> None:
    cluster.nodes[1].users = copy.deepcopy(cluster.users)
    with pytest.raises(GossipError, match="not applied the change: es2"):
        cluster.bring(wanted)


def test_a_node_may_take_until_its_next_read_of_the_changes(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """After a read that has timed out, the server tries again 20 s later."""
    clock = WaitedTime(monkeypatch)
    monkeypatch.setattr(users.Users, "_is_late", lambda *_given: clock.now < 30)
    assert cluster.bring(Wanted("ops", "new"))["changed"]


def test_the_administrator_does_not_become_the_user_whose_password_it_has_set(cluster: Cluster) -> None:
    cluster.bring(Wanted("ops", "other"), Wanted("admin", "new"))
    assert cluster.users == {"admin": {"password": "new"}, "ops": {"password": "other"}}
