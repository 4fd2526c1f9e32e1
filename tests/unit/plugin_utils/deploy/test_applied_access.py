# SPDX-License-Identifier: GPL-3.0-or-later
"""What a play reads of the users and the default ACL, what it refuses, and where AtomPub is turned on."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import users
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.access import Access
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.streams import RIGHTS
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, ConfigError, GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import access, after_start, first_passwords
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import requirements
from tests.doubles.steps import make_task

ATOMPUB = "EnableAtomPubOverHttp"
ENCRYPTED = "ENC[AES256_GCM,data:c2VjcmV0,iv:aXY=,tag:dGFn,type:str]"
SHOP = {"state": "present", "full_name": "shop", "groups": []}


def make_action(
    version: str, *, is_new: bool = True, deployed: bool = False, acl: object = None, **options: object
) -> t.Any:
    """Return a task of playbook site for one host. ``deployed``: the file of its node has AtomPub."""
    given = {"version": version, "int_ip": "192.168.1.11", "discovery": "seeds", "database_options": options}
    look = {
        "nodes": [{"name": "database", "has_data": not is_new}],
        "deployed": {"nodes": [] if is_new else [{"is_ours": True, "options": {ATOMPUB: True} if deployed else {}}]},
    }
    return SimpleNamespace(
        plan=plan({"es1": {f"eventstore_{name}": value for name, value in given.items()}}),
        variables={"preflight_playbook": "site", "ansible_play_hosts": ["es1"], "eventstore_default_acl": acl},
        preflight_results={"es1": look},
        resolve=dict,
        login=AdminLogin(),
    )


@pytest.mark.parametrize(
    ("version", "given", "expected"),
    [
        ("22.10.5", {}, True),
        ("22.10.5", {"is_new": False}, None),
        ("22.10.5", {"is_new": False, "deployed": True}, True),
        ("22.10.5", {"is_new": False, "deployed": True, ATOMPUB: False}, False),
        ("26.0.4", {}, None),
        ("26.0.4", {"acl": {"user_streams": {"delete": []}}}, True),
        ("26.0.4", {"is_new": False, "deployed": True}, None),
        ("5.0.11", {}, None),
    ],
)
def test_only_a_new_cluster_gets_atompub_for_its_acl(version: str, given: t.Any, expected: bool | None) -> None:
    action = make_action(version, **given)
    assert access.add_atompub(action, action.plan["hosts"]["es1"])["nodes"][0]["options"].get(ATOMPUB) is expected


def test_a_new_cluster_that_could_not_get_its_acl_is_refused() -> None:
    with pytest.raises(TaskFailure, match=f"{ATOMPUB} is false"):
        access.require_closable(make_action("22.10.5", EnableAtomPubOverHttp=False))
    with pytest.raises(ConfigError, match="write user_streams"):
        access.require_closable(make_action("3.4.0", acl={"user_stream": {"read": []}}))


def test_without_users_and_an_acl_no_node_is_asked() -> None:
    action = make_action("3.4.0", is_new=False)  # it could not ask: it has no load_trust
    kept = AdminLogin("admin", "generated", is_kept=True)
    assert (access.update(action, kept), access.restore(action, kept)) == (([], []), [])


def test_a_restore_that_cannot_log_in_says_first_that_the_data_are_back(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(access, "restore", Mock(side_effect=GossipError("the password of user admin is wrong")))
    with pytest.raises(TaskFailure, match=r"^The data are back.*admin is wrong.*the same command again"):
        after_start.finish_restore(make_action("3.4.0", is_new=False), Again())


@pytest.mark.parametrize("listed", [[], [Wanted("ann", "new")]])
def test_an_administrator_that_the_inventory_has_gained_is_created_with_its_rights(
    listed: list[Wanted], monkeypatch: pytest.MonkeyPatch
) -> None:
    wanted = [Wanted("shop", "of-shop"), *listed]
    monkeypatch.setattr(first_passwords, "find_former_login", Mock(return_value=AdminLogin("admin", "generated")))
    monkeypatch.setattr(access, "read_users", Mock(return_value=wanted))
    monkeypatch.setattr(access, "_connect", Mock(return_value=Access(Mock(), "3.4.0", Mock(), wanted, {})))
    monkeypatch.setattr(Access, "update", lambda cluster, **_how: ([each.groups for each in cluster.users], []))
    action = mark(make_action("3.4.0", is_new=False), names_acl=False)
    assert t.cast("object", access.update(action, AdminLogin("ann", "new"))[0]) == [None, ["$admins"]]


@pytest.mark.parametrize(
    ("password", "found", "is_refused"),
    [(ENCRYPTED, users.GONE, True), (ENCRYPTED, SHOP, False), ("plain", users.GONE, False)],
)
def test_a_new_user_with_the_encrypted_text_of_sops_is_refused_before_any_change(
    password: str, found: t.Any, is_refused: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    accounts = users.Users([Mock()], None, "admin", "typed")
    monkeypatch.setattr(accounts, "log_in", Mock())
    monkeypatch.setattr(accounts, "_read_user", lambda *_given: found)
    monkeypatch.setattr(accounts, "_add_clients_group", list)
    monkeypatch.setattr(accounts, "_find_default_passwords", lambda _coming: [])
    monkeypatch.setattr(access, "_connect", lambda _action, _login, wanted: Mock(accounts=accounts, users=wanted))
    monkeypatch.setattr(access, "read_users", lambda *_given: [Wanted("shop", password)])
    action = make_action("26.0.4", is_new=False)
    action.variables["eventstore_users"] = [{"name": "shop"}]
    problems = access.check_encrypted_passwords(action)
    assert ["shop: expected the decrypted" in problem.text for problem in problems] == [True] * is_refused


@pytest.mark.parametrize(
    ("given", "state", "is_refused"),
    [
        ({"eventstore_admin_password": ENCRYPTED}, "other password", True),
        ({"eventstore_users": [{"name": "shop", "password": ENCRYPTED}]}, "other password", True),
        ({"eventstore_users": [{"name": "shop", "password": "plain"}]}, "other password", False),
        ({"eventstore_admin_password": ENCRYPTED}, "in use", False),
        ({"eventstore_admin_password": ENCRYPTED}, "no answer", False),
        ({"eventstore_admin_password": ENCRYPTED, "ansible_play_hosts_all": []}, "other password", False),
    ],
)
def test_a_restore_that_would_set_the_encrypted_text_of_sops_is_refused_before_any_change(
    given: dict[str, object], state: str, is_refused: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    accepts = Mock(return_value=state == "in use", side_effect=GossipError(state) if state == "no answer" else None)
    monkeypatch.setattr(access, "_connect", Mock(return_value=Mock(accounts=Mock(accepts=accepts))))
    monkeypatch.setattr(requirements, "find_machine_problems", lambda *_given, **_how: [])
    planned = make_action("26.0.4", is_new=False).plan
    task = make_task({"preflight_plan": planned, "ansible_play_hosts_all": ["es1"], "hostvars": {"es1": {}}, **given})
    problems = requirements._find_problems(task, requirements.Purpose("restore"), t.cast("t.Any", {"has_quorum": True}))
    assert ["expected the decrypted" in problem["text"] for problem in problems] == [True] * is_refused
    assert ENCRYPTED not in str(problems)


def mark(action: t.Any, *, names_acl: bool) -> t.Any:
    action.preflight_results["es1"] |= {"first_passwords_marker": "/marker", "is_created_with_acl": names_acl}
    action._task, action.is_dry_run = SimpleNamespace(check_mode=False), False
    return action


@pytest.mark.parametrize("names_acl", [True, False], ids=["interrupted", "created by 2.12.0"])
def test_only_a_cluster_that_was_created_to_have_an_acl_gets_it_later(
    names_acl: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = first_passwords.PasswordRequest(AdminLogin("admin", "new"), [], False, {"admin": "changeit"})
    for name, result in {"read_request": request, "is_unfinished": True, "set_passwords": None}.items():
        monkeypatch.setattr(first_passwords, name, Mock(return_value=result))
    monkeypatch.setattr(access, "close", Mock(return_value=["default ACL: set"]))
    action = mark(make_action("3.4.0", is_new=False), names_acl=names_acl)
    assert after_start.finish_deployment(action, has_quorum=True).is_changed == names_acl


def read_marker(directory: Path) -> t.Any:
    machine: t.Any = {"nodes": [{"config": str(directory / "database.yaml")}]}
    return preflight.read_first_passwords_marker(machine, preflight.read_marker_file)


@pytest.mark.parametrize(
    ("acl", "names_acl"), [(None, True), ({"user_streams": {key: ["$all"] for key in RIGHTS}}, False)]
)
def test_the_marker_says_whether_the_cluster_is_to_have_an_acl(acl: object, names_acl: bool, tmp_path: Path) -> None:
    action = make_action("3.4.0", acl=acl)
    action.host, action.login, action.variables["ansible_facts"] = "es1", AdminLogin("admin", "new"), {}
    marker = t.cast("t.Any", access.plan_marker(action))
    (tmp_path / "database.yaml.first-passwords").write_text(marker.text)
    assert read_marker(tmp_path)["is_created_with_acl"] == names_acl


@pytest.mark.parametrize(("names_acl", "is_refused", "count"), [(True, False, 1), (True, True, 0), (False, False, 0)])
def test_a_creation_that_playbook_users_has_ended_does_not_stay_open_in_silence(
    names_acl: bool, is_refused: bool, count: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = Mock()
    cluster.check_closed.side_effect = Unauthorized("wrong password") if is_refused else [["open"]]
    monkeypatch.setattr(access, "_connect", Mock(return_value=cluster))
    action = mark(make_action("3.4.0", is_new=False), names_acl=names_acl)
    assert len(access.update(action, AdminLogin("admin", "new"))[1]) == count


def test_a_restore_that_loses_its_host_says_first_that_the_data_are_back(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(after_start, "_regain_login", Mock(side_effect=AnsibleConnectionFailure("es1 is down")))
    with pytest.raises(TaskFailure, match=r"^The data are back.*es1 is down"):
        after_start.finish_restore(make_action("26.0.4", is_new=False), Again())


@pytest.mark.parametrize(("release", "names_acl"), [("2.4.0", False), ("3.0.0", True)])
def test_a_stored_marker_is_read(release: str, names_acl: bool) -> None:
    marker = Path(__file__).parents[2] / "promises/stored" / release / "first-deployment/database.yaml.first-passwords"
    assert read_marker(marker.parent) == {"first_passwords_marker": str(marker), "is_created_with_acl": names_acl}


def test_a_cluster_that_keeps_the_default_password_is_marked_only_for_its_acl() -> None:
    stored = Path(__file__).parents[2] / "promises/stored/3.0.0/first-acl/database.yaml.first-passwords"
    action = make_action("3.4.0")
    action.host, action.login, action.variables["ansible_facts"] = "es1", AdminLogin("admin", "changeit"), {}
    marker = t.cast("t.Any", access.plan_marker(action))
    assert marker.text == stored.read_text()

    repeated = make_action("3.4.0", is_new=False)
    repeated.preflight_results["es1"] |= read_marker(stored.parent)
    assert first_passwords.is_created_with_acl(repeated)
    repeated.login = AdminLogin("admin", "typed later")  # applications may use the default password by then
    assert first_passwords.read_request(repeated) is None


def test_a_restored_database_without_tls_must_accept_the_generated_login(monkeypatch: pytest.MonkeyPatch) -> None:
    admin = Mock()
    for name, value in {"Admin": Mock(return_value=admin), "find_living_nodes": lambda *_given: [Mock()]}.items():
        monkeypatch.setattr(after_start, name, value)
    monkeypatch.setattr(after_start, "LOADING_S", 0)
    action = make_action("5.0.11", is_new=False)
    action.login, action.load_trust = AdminLogin("admin", "generated", is_kept=True), Mock()
    admin.get.return_value = [SimpleNamespace(status=401, text="HTTP status 401")]
    with pytest.raises(TaskFailure, match=r"^The data are back.*generated password of admin"):
        after_start.finish_restore(action, Again())
    admin.get.return_value = [SimpleNamespace(status=200)]
    assert not after_start.finish_restore(action, Again()).is_changed
