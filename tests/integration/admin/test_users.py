# SPDX-License-Identifier: GPL-3.0-or-later
"""Users over real sockets: first passwords, what is changed, and that every node knows it afterwards."""

from __future__ import annotations

import json
import typing as t
from dataclasses import dataclass
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import nodes as admin_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Users, Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import tls
from tests.doubles import certificates
from tests.doubles.admin import Nodes, User
from tests.support.ansible_runs import BIN, run_ansible
from tests.support.lab_site import curl

STATES = {"127.0.116.1": "Slave", "127.0.116.2": "Master", "127.0.116.3": "Slave"}
MODERN = {"127.0.116.1": "Follower", "127.0.116.2": "Leader", "127.0.116.3": "Follower"}
SECRET, OTHER = "a secret", "another secret"


@dataclass
class Cluster:
    """Three nodes, and the CA of their certificates where they have some."""

    nodes: Nodes
    ca: str

    def bring(self, *wanted: Wanted, password: str = SECRET, check: bool = False) -> dict[str, t.Any]:
        """As the action plugin does it."""
        context = tls.build_context_from_path(self.ca) if self.ca else None
        there = Users(admin_nodes.find_living_nodes(self.nodes.endpoints, context), context, "admin", password)
        first = [] if there.log_in(wanted) else [Wanted("admin", password)]
        return there.bring([*first, *wanted], check=check)

    def status(self, ip: str, login: str, password: str) -> int:
        """What curl gets from a node as this user."""
        scheme, more = ("https", ["--cacert", self.ca]) if self.ca else ("http", [])
        return curl(f"{scheme}://{ip}:2113/users/$current", "-u", f"{login}:{password}", *more)[0]


@pytest.fixture(params=["3.x to 5.x", "over TLS"])
def cluster(request: pytest.FixtureRequest, tmp_path) -> t.Iterator[Cluster]:
    is_modern, ca = request.param == "over TLS", tmp_path / "ca.crt"
    ca.write_bytes(certificates.authority().certificate_pem)
    with Nodes(dict(MODERN if is_modern else STATES), is_modern=is_modern, has_tls=is_modern) as nodes:
        yield Cluster(nodes, str(ca) if is_modern else "")


def test_the_first_day(cluster: Cluster) -> None:
    cluster.nodes.lag_s = {"127.0.116.3": 0.7}  # seen: 0.05 to 1.4 s
    result = cluster.bring(Wanted("ops", OTHER), Wanted("orders", OTHER, groups=("writers",)))
    assert result["changes"] == ["admin: password", "ops: password", "orders: created"]
    assert result["default_passwords"] == []
    for ip in STATES:
        assert [cluster.status(ip, *each) for each in (("admin", SECRET), ("ops", OTHER), ("orders", OTHER))] == [
            200
        ] * 3
        assert [cluster.status(ip, name, "changeit") for name in ("admin", "ops")] == [401] * 2
    assert SECRET not in json.dumps(result)
    assert OTHER not in json.dumps(result)

    cluster.nodes.asked.clear()
    again = cluster.bring(Wanted("ops", OTHER), Wanted("orders", OTHER, groups=("writers",)))
    assert (again["changed"], cluster.nodes.changes()) == (False, [])


def test_a_new_password_in_the_list_of_users_can_be_set_twice(cluster: Cluster) -> None:
    """The first run of site sets these passwords, and a run of users with the same inventory may follow."""
    wanted = (Wanted("admin", SECRET), Wanted("ops", OTHER))
    assert cluster.bring(*wanted, password="changeit")["changes"] == ["admin: password", "ops: password"]  # noqa: S106
    assert cluster.bring(*wanted, password="changeit")["changes"] == []  # noqa: S106
    assert cluster.status("127.0.116.1", "admin", SECRET) == 200
    with pytest.raises(EventStoreError, match="password of user admin is wrong"):
        cluster.bring(Wanted("admin", OTHER), Wanted("ops", SECRET), password="changeit")  # noqa: S106


def test_check_mode_sends_nothing_that_changes(cluster: Cluster) -> None:
    result = cluster.bring(Wanted("ops", OTHER), Wanted("orders", OTHER), check=True)
    assert result["changes"] == ["admin: password", "ops: password", "orders: created"]
    assert result["default_passwords"] == []
    assert cluster.nodes.changes() == []


def test_a_default_password_that_is_left_is_told(cluster: Cluster) -> None:
    assert cluster.bring()["default_passwords"] == ["ops"]


def test_only_the_difference_is_sent(cluster: Cluster) -> None:
    cluster.nodes.users["admin"].password = SECRET
    cluster.nodes.users["orders"] = User(OTHER, ["writers"], "Orders")
    cluster.nodes.users["gone"] = User(OTHER, [])
    cluster.nodes.forget_history()
    result = cluster.bring(
        Wanted("orders", OTHER, groups=("writers", "readers")),
        Wanted("gone", state="absent"),
        Wanted("ops", state="disabled"),
    )
    assert cluster.nodes.changes() == ["PUT /users/orders", "DELETE /users/gone", "POST /users/ops/command/disable"]
    assert result["diff"]["before"]["orders"] == {"full_name": "Orders", "groups": ["writers"], "state": "present"}
    assert result["diff"]["after"]["orders"]["groups"] == ["readers", "writers"]
    assert cluster.nodes.users["orders"].full_name == "Orders"
    assert cluster.status("127.0.116.1", "ops", "changeit") == 401


def test_a_wrong_password_is_tried_once_and_not_guessed(cluster: Cluster) -> None:
    cluster.nodes.users["admin"].password = OTHER
    cluster.nodes.forget_history()
    with pytest.raises(EventStoreError, match="the password of user admin is wrong") as error:
        cluster.bring()
    assert SECRET not in str(error.value)
    assert sum(1 for each in cluster.nodes.asked if each.user) == 2  # the given one and the default


def test_a_user_without_the_right_is_told_so(cluster: Cluster) -> None:
    cluster.nodes.users["admin"] = User(SECRET, ["$ops"])
    cluster.nodes.forget_history()
    with pytest.raises(EventStoreError, match=r"user admin has no permission to .*; its groups are \$ops"):
        cluster.bring(Wanted("orders", OTHER))


def test_a_node_that_never_learns_of_a_change_is_named(cluster: Cluster, monkeypatch) -> None:
    monkeypatch.setattr("ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users.AGREE_S", 0.5)
    cluster.nodes.lag_s = {"127.0.116.3": 60.0}
    with pytest.raises(EventStoreError, match=r"these nodes have not applied the change: 127\.0\.116\.3:2113"):
        cluster.bring()


def test_without_a_master_nothing_is_sent(cluster: Cluster) -> None:
    for ip in STATES:
        cluster.nodes.states[ip] = "Unknown"
    with pytest.raises(EventStoreError, match="no node is leader"):
        cluster.bring()
    assert {each.user for each in cluster.nodes.asked} == {""}


def test_insecure_nodes_have_no_users() -> None:
    with Nodes(MODERN, is_modern=True) as nodes, pytest.raises(EventStoreError, match="this node has no users"):
        Cluster(nodes, "").bring()


@pytest.mark.parametrize("unchanged", ["admin", "ops", ""])
def test_the_default_password_is_tried_once(cluster: Cluster, run_module, unchanged: str) -> None:
    expected = ["default-password"] if unchanged else []
    for user in {"admin", "ops"} - {unchanged}:
        cluster.nodes.users[user].password = SECRET
    cluster.nodes.forget_history()
    access = {"tls": {"ca": cluster.ca}} if cluster.ca else {}
    found = run_module(
        "es_gossip_facts", {"endpoints": cluster.nodes.endpoints, "try_default_password": True, "timeout": 10, **access}
    )
    facts = found["ansible_facts"]["es_gossip"]
    assert [problem["code"] for problem in facts["problems"]] == expected
    assert facts["healthy"]  # as it was before the password was tried
    assert [(each.ip, each.path) for each in cluster.nodes.asked if each.user] == [
        ("127.0.116.2", "/users/$current")
    ] * 2
    assert all(f"of {unchanged} is" in problem["text"] for problem in facts["problems"])


def playbook(
    tmp_path: Path, book: str, *arguments: str, fails: bool = False, programs: Path = BIN, **inventory: object
) -> str:
    """The whole output of ansible-playbook, whose end is as expected."""
    (tmp_path / "hosts.yml").write_text(json.dumps(inventory or {"all": {"hosts": {"localhost": {}}}}))
    given = ("-i", tmp_path / "hosts.yml", "-vvv", "--diff", book, *arguments)
    done = run_ansible(programs / "ansible-playbook", *given, home=tmp_path / "home")
    assert (done.returncode != 0) == fails, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.slow  # plays/test_users.py
def test_a_play_changes_once_and_shows_no_password(cluster: Cluster, tmp_path: Path) -> None:
    given = {"password": "{{ secret }}", "users": [{"name": "ops", "password": "{{ other }}", "state": "present"}]}
    task = {"endpoints": cluster.nodes.endpoints, **given, **({"tls": {"ca": cluster.ca}} if cluster.ca else {})}
    tasks = [{"name": "Set the users", "eventstore.cluster.es_user": task}]
    book = tmp_path / "play.yml"
    # To connect over ssh would fail: there is no need to.
    book.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "connection": "ssh", "tasks": tasks}]))
    (tmp_path / "vars.yml").write_text(json.dumps({"secret": SECRET, "other": OTHER}))
    variables = ("-e", f"@{tmp_path}/vars.yml")
    told = [playbook(tmp_path, str(book), *variables, *more) for more in (["--check"], [], ["--check"], [])]
    assert ["changed=1" in text for text in told] == [True, True, False, False]
    assert [line for text in told for line in text.splitlines() if SECRET in line or OTHER in line] == []
    assert not any("over plain HTTP" in text for text in told), "loopback is no network"
    resets = [f"POST /users/{name}/command/reset-password" for name in ("admin", "ops")]
    assert sorted(cluster.nodes.changes()) == resets


RESTART = "`ansible-playbook eventstore.cluster.rolling_restart -e rolling_all=orders`"
LEADER, FORMER_LEADER = "127.0.116.2", "127.0.116.3"


@dataclass
class OldLogins(Cluster):
    """Nodes of 20.10.6."""

    voters: int = 3

    def bring(self, *wanted: Wanted, password: str = SECRET, check: bool = False) -> dict[str, t.Any]:
        context = tls.build_context_from_path(self.ca)
        living = admin_nodes.find_living_nodes(self.nodes.endpoints, context)
        there = Users(
            living,
            context,
            "admin",
            password,
            [self.nodes.modern_version],
            {"name": "orders", "cluster_size": self.voters},
        )
        first = [] if there.log_in(wanted) else [Wanted("admin", password)]
        return there.bring([*first, *wanted], check=check)

    def restart(self) -> None:
        self.nodes.remembered = {LEADER: {}}

    def count_logins(self, name: str, password: str) -> int:
        return sum(self.status(ip, name, password) == 200 for ip in MODERN)


@pytest.fixture
def old(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[OldLogins]:
    monkeypatch.setattr(f"{Users.__module__}.OLD_LOGINS_S", 0.2)
    (tmp_path / "ca.crt").write_bytes(certificates.authority().certificate_pem)
    with Nodes(dict(MODERN), is_modern=True, has_tls=True, modern_version="20.10.6") as nodes:
        nodes.users = {"admin": User(SECRET, ["$admins"]), "ops": User("changeit", []), "ann": User(OTHER, ["$admins"])}
        nodes.forget_history()
        made = OldLogins(nodes, str(tmp_path / "ca.crt"))
        made.restart()
        yield made


def test_one_restart_brings_all_first_passwords_into_force(old: OldLogins) -> None:
    old.nodes.users["admin"] = User("changeit", ["$admins"])
    old.nodes.forget_history()
    assert old.count_logins("ops", "changeit") == 3
    wanted = Wanted("ops", OTHER), Wanted("orders", OTHER)
    for _run in range(2):
        with pytest.raises(EventStoreError, match="new password of admin, ops") as caught:
            old.bring(*wanted)
        assert RESTART in str(caught.value)
    old.restart()
    assert [old.count_logins(*each) for each in (("admin", SECRET), ("ops", OTHER), ("orders", OTHER))] == [3] * 3
    assert not old.bring(*wanted)["changed"]


@pytest.mark.parametrize("change", [{"state": "absent"}, {"state": "disabled"}, {"groups": []}])
def test_rights_that_a_node_may_remember_come_with_the_restart(old: OldLogins, change: dict[str, t.Any]) -> None:
    assert old.count_logins("ann", OTHER) == 3
    assert old.bring(Wanted("ann", **change), check=True)["changed"]
    assert old.nodes.changes() == []
    with pytest.raises(EventStoreError, match=f"{LEADER}:2113 can still give ann the old rights") as caught:
        old.bring(Wanted("ann", **change))
    assert (RESTART in str(caught.value), caught.value.codes) == (True, ("old-logins",))
    assert set(old.nodes.users) <= {"admin", "ops", "ann"}


def test_a_removal_succeeds_if_no_node_has_the_defect_of_its_version(old: OldLogins) -> None:
    old.nodes.remembered = {}
    assert old.bring(Wanted("ann", state="absent"))["changes"] == ["ann: removed"]
    assert (old.count_logins("ann", OTHER), set(old.nodes.users)) == (0, {"admin", "ops"})


def test_a_single_voter_with_replicas_needs_the_confirmation_of_an_outage(old: OldLogins) -> None:
    old.voters = 1
    with pytest.raises(EventStoreError, match="-e stop_cluster=orders"):
        old.bring(Wanted("ann", state="absent"))


def test_a_user_that_stays_is_still_reported_for_its_default_password(old: OldLogins) -> None:
    assert old.bring(Wanted("ops", full_name="Operations"))["default_passwords"] == ["ops"]


def test_a_new_user_a_new_name_and_a_password_that_works_need_no_restart(old: OldLogins) -> None:
    done = old.bring(Wanted("orders", OTHER), Wanted("ann", full_name="Ann"), Wanted("ops", OTHER))
    assert len(done["changes"]) == 3


@pytest.mark.parametrize("version", ["20.10.4", "21.10.0", "21.10.2"])
def test_other_versions_need_no_restart(old: OldLogins, version: str) -> None:
    old.nodes.modern_version, old.nodes.remembered = version, {}
    assert old.bring(Wanted("ann", state="absent"))["changed"]
    assert old.nodes.changes() == ["DELETE /users/ann"]


def test_a_removed_user_with_the_default_password_needs_a_restart_and_no_other_password(old: OldLogins) -> None:
    assert old.count_logins("ops", "changeit") == 3
    for _run in range(2):
        with pytest.raises(EventStoreError, match="still lets ops log in"):
            old.bring(Wanted("ops", state="absent"))
    old.restart()
    assert old.bring(Wanted("ops", state="absent"))["default_passwords"] == []


def test_a_former_leader_that_refuses_a_password_is_noticed(old: OldLogins) -> None:
    old.nodes.remembered[FORMER_LEADER] = {"ann": User("older", [])}
    with pytest.raises(EventStoreError, match="new password of ann"):
        old.bring(Wanted("ann", OTHER))


def test_a_password_that_only_the_leader_remembers_is_stored_again(old: OldLogins) -> None:
    assert old.count_logins("ann", OTHER) == 3
    with pytest.raises(EventStoreError, match="new password of ann"):
        old.bring(Wanted("ann", "a mistake"))
    assert old.bring(Wanted("ann", OTHER))["changes"] == ["ann: password"]
    old.restart()
    assert old.count_logins("ann", OTHER) == 3
