# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rotation stores, sets and says, and when it is refused. The nodes are doubles that have only users."""

from __future__ import annotations

import functools
import os
import time
import typing as t
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock

import pytest
from cryptography import x509

from ansible_collections.eventstore.cluster.plugins.action import es_connection_info
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import nodes as admin_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    GossipError,
    Problem,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import ALL, COPY, LOGIN, Secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.stored_login import FollowingAdmin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_authority, kept_secrets, kept_users
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.secrets_query import DENIED
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificate_folder, certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import (
    access,
    after_start,
    certificate_ends,
    first_passwords,
    job_logins,
    rotation,
    unfinished_rotation,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    apply_checks,
    node_certificates,
    report,
    requirements,
    rotate,
    users,
)
from tests.doubles.admin import Nodes, User
from tests.doubles.certificates import authority
from tests.doubles.steps import make_task

HOSTS = ("es1", "es2", "es3")
WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])  # two workers can run tests of this file at once
NET = f"127.177.{WORKER}"
LEADER = f"{NET}.1"
SHOP = {"name": "shop", "generate_password": True}
KEPT = Secrets("admin", "old", "first-admin", "first-ops", cluster="orders", users={"shop": "of-shop"})


@functools.cache
def create_authority() -> certificates.Pair:
    return certificates.create_authority("orders CA 01234567")


def add_authority(kept: Secrets = KEPT, **more: t.Any) -> Secrets:
    return replace(kept, **{"ca_certificate": create_authority().certificate, "ca_key": create_authority().key, **more})


def age_authority(days_left: float) -> Secrets:
    old = authority("orders CA 89abcdef", ends_days=days_left)
    return replace(KEPT, ca_certificate=old.certificate_pem.decode(), ca_key=old.key_pem().decode())


class Site:
    """The file that the hosts keep, the users of the leader, and what was printed."""

    def __init__(self, nodes: Nodes) -> None:
        self.nodes, self.lines = nodes, list[str]()
        self.known = kept_secrets.SecretsSurvey("orders", list(HOSTS), KEPT.format())
        self.living = list(HOSTS)

    @property
    def kept(self) -> Secrets:
        return self.known.secrets

    def keep(self, secrets: Secrets) -> None:
        self.known.text = secrets.format() if secrets else ""

    def give(self, **passwords: str) -> None:
        groups = {"admin": ["$admins"], "ansible": ["$admins"], "ops": ["$ops"]}
        self.nodes.users = {name: User(password, groups.get(name, [])) for name, password in passwords.items()}
        self.nodes.forget_history()

    def read(self, name: str) -> str:
        return self.nodes.users[name].password

    def find_nodes(self, endpoints: t.Any, _trust: object) -> list[t.Any]:
        """Let the one double answer for each living host."""
        if not self.living:
            raise GossipError("no node is leader")
        targets = admin_nodes.list_database_nodes(endpoints)
        return [replace(node, address=targets[0].address) for node in targets if node.host in self.living]


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Site]:
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    with Nodes({LEADER: "Master"}, version="5.0.11.0") as nodes:
        made = Site(nodes)
        made.give(admin="old", ops="first-ops", shop="of-shop")
        monkeypatch.setattr(kept_secrets, "survey", lambda _action: made.known)
        monkeypatch.setattr(kept_secrets, "change", lambda _action, secrets: made.keep(secrets))
        monkeypatch.setattr(kept_secrets, "require_majority", mock.Mock())
        monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
        monkeypatch.setattr(requirements, "list_pending_changes", mock.Mock(return_value=[]))
        monkeypatch.setattr(requirements, "check_hosts", mock.Mock())
        monkeypatch.setattr(job_logins, "update", mock.Mock(return_value=False))
        monkeypatch.setattr(report, "show", made.lines.append)
        for module in (access, after_start, first_passwords, rotate, rotation):
            monkeypatch.setattr(module, "find_living_nodes", made.find_nodes)
        yield made


def make(version: str = "26.0.4", hosts: t.Sequence[str] = HOSTS, *, check: bool = False, **given: object) -> t.Any:
    own = {"eventstore_version": version, "eventstore_discovery": "seeds", "eventstore_cluster_name": "orders"}
    made = plan({host: {**own, "eventstore_int_ip": f"{NET}.{host[-1]}"} for host in hosts})
    variables = {
        "preflight_plan": made,
        "ansible_play_hosts": list(hosts),
        "ansible_play_hosts_all": given.get("ansible_play_hosts", list(hosts)),
        "ansible_inventory_sources": ["hosts.yml"],
        "ansible_facts": {},
        "hostvars": {host: {} for host in hosts},
        "eventstore_users": [SHOP],
    }
    task: t.Any = make_task({**variables, **given}, check=check)
    task.load_trust = lambda _trust: None
    task.connection.become = None
    task._loader._get_file_contents = lambda path: (Path(path).read_bytes(), True)
    return task


def run(site: Site, task: t.Any) -> str:
    """Run the steps of the playbook that need no host, and return the output."""
    course = rotate.begin(task)
    if course["sets_early"]:
        rotate.set_passwords(task)
    rotate.finish(task, has_restarted=course["restarts"])
    rotate.show(task)
    return "\n".join(site.lines)


def test_a_rotation_replaces_the_administrators_and_the_ca_but_no_application(site: Site) -> None:
    site.keep(add_authority())
    course = rotate.begin(make())
    assert course == {**course, "renews": True, "restarts": True, "has_leader": True, "sets_early": True}
    assert site.read("admin") == "old"  # the hosts have the new one first
    assert (site.kept.pending, site.kept.former_ca) == (ALL, create_authority().certificate)
    bridge = x509.load_pem_x509_certificate(site.kept.ca_bridge.encode())
    bridge.verify_directly_issued_by(x509.load_pem_x509_certificate(create_authority().certificate.encode()))
    assert bridge.public_key() == x509.load_pem_x509_certificate(site.kept.ca_certificate.encode()).public_key()
    stored = site.kept

    said = run(site, make())  # as another controller
    assert site.kept == replace(stored, pending="", former_ca="")
    assert (site.read("admin"), site.read("shop")) == (site.kept.password, "of-shop")
    assert site.read("ops") not in site.known.text
    assert {"old", "first-admin", "first-ops"}.isdisjoint(
        {site.kept.password, site.kept.first_admin_password, site.kept.first_ops_password, site.read("ops")}
    )
    assert "orders: the former passwords and the former CA no longer log in." in said
    assert "rotate_users=shop" in said
    assert "rolling_restart" not in said
    assert site.kept.password not in said


def test_a_dry_run_stores_nothing(site: Site) -> None:
    site.keep(add_authority())
    assert not rotate.begin(make(check=True))["goes_on"]
    assert (site.kept, site.lines) == (add_authority(), [])
    rotate.show(make(check=True))
    assert "would be replaced: the passwords of the administrators, the CA and the nodes' keys" in site.lines[0]


def test_only_the_named_applications_get_new_passwords(site: Site) -> None:
    said = run(site, make(rotate_users="shop"))
    assert site.kept == replace(KEPT, users={"shop": site.read("shop")}) != KEPT
    assert (site.read("admin"), site.read("ops")) == ("old", "first-ops")
    assert "es_connection_info -a 'user=shop show=true'" in said
    assert "rolling_all=orders" in said


@pytest.mark.parametrize(
    ("listed", "before", "after"),
    [({}, "first-ops", None), ({}, "own", "own"), ({"password": "typed"}, "first-ops", "typed")],
)
def test_a_listed_user_loses_only_a_generated_password(site: Site, listed: t.Any, before: str, after: str) -> None:
    site.give(admin="old", ops=before)
    said = run(site, make(eventstore_users=[{"name": "ops", **listed}]))
    assert site.read("ops") == after if after else site.read("ops") != before
    assert "because they are yours: the passwords of ops" in said


@pytest.mark.parametrize(
    ("name", "listed", "given"),
    [
        ("ops", [], {}),
        ("ops", [{"name": "ops", "state": "disabled"}], {}),
        ("shop", [{**SHOP, "state": "disabled"}], {"rotate_users": "shop"}),
    ],
)
def test_a_disabled_user_does_not_come_back_with_its_old_password(
    site: Site, name: str, listed: t.Any, given: t.Any
) -> None:
    before = site.read(name)
    site.nodes.users[name].is_disabled = True
    site.nodes.forget_history()
    run(site, make(eventstore_users=listed, **given))
    assert site.nodes.users[name].is_disabled
    assert site.read(name) == site.kept.users.get(name, site.read(name)) != before


def test_without_a_restart_or_a_renewal_each_password_is_set_once(site: Site) -> None:
    """A node that keeps old logins would refuse the second password of ops in every run."""
    run(site, make("5.0.11", HOSTS[:1]))
    assert site.nodes.changes().count("POST /users/ops/command/reset-password") == 1


def test_a_host_that_has_dropped_out_of_the_restart_leaves_the_rotation_unfinished(site: Site) -> None:
    rotate.begin(make())
    with pytest.raises(TaskFailure, match="rotation-unfinished") as failure:
        rotate.finish(make(ansible_play_hosts=["es1", "es2"], ansible_play_hosts_all=HOSTS), has_restarted=True)
    assert ("es3" in str(failure.value), site.kept.pending) == (True, ALL)


def test_what_would_refuse_the_restart_refuses_before_any_change(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """While the CA changes, site could not cure it."""
    site.keep(add_authority())
    fault = Problem("cannot-start", "a directory of its unit is missing", "").facts()
    task = make()
    task.preflight_results = {"es2": {"start_faults": [fault]}}
    with pytest.raises(TaskFailure, match="cannot-start"):
        rotate.begin(task)
    monkeypatch.setattr(requirements, "check_hosts", mock.Mock(side_effect=TaskFailure("another version")))
    with pytest.raises(TaskFailure, match="another version"):
        rotate.begin(make())
    assert site.kept == add_authority()


@pytest.mark.parametrize(
    ("kept", "hosts", "given", "words"),
    [
        (KEPT, ["es2", "es3"], {}, "es1 is left out, but has the leader.*move_leader"),
        (KEPT, ["es2", "es3"], {"rotate_users": "shop"}, "es1 is left out, but has the leader"),
        (None, ["es1", "es2"], {}, "es3 is left out, but its node runs.*stop --limit es3"),
    ],
)
def test_an_excluded_host_may_neither_lead_nor_run_while_the_ca_changes(
    site: Site, kept: Secrets | None, hosts: list[str], given: t.Any, words: str
) -> None:
    site.keep(kept or add_authority())
    with pytest.raises(EventStoreError, match=words):
        rotate.begin(make(ansible_play_hosts=hosts, **given))
    assert (site.kept, site.nodes.changes()) == (kept or add_authority(), [])


def test_it_names_what_it_has_not_replaced(site: Site) -> None:
    site.nodes.users["thief"] = User("secret", ["$admins"])
    site.nodes.forget_history()
    site.keep(add_authority())
    said = run(site, make("21.10.1", HOSTS[:1], eventstore_backup_repository="store:orders"))
    assert site.kept.ca_key == create_authority().key
    for words in ("Not replaced: thief", "the CA and the nodes' keys", "the passphrase", "stop_cluster=orders"):
        assert words in said


def test_an_excluded_host_is_named_and_prevents_the_restart(site: Site) -> None:
    said = run(site, make(ansible_play_hosts=["es1", "es2"]))
    assert "es3 got nothing" in said
    assert "rolling_all=orders" in said


@pytest.mark.parametrize(("cluster", "given"), [("production", {}), ("orders", {"rotate_copy": "orders"})])
def test_a_copy_keeps_nothing_of_its_original(site: Site, cluster: str, given: t.Any) -> None:
    site.keep(add_authority(cluster=cluster, ca_bridge="of the original", pending=ALL))
    run(site, make(**given))
    assert (site.kept.cluster, site.kept.ca_bridge, site.kept.former_logins) == ("orders", "", [])
    assert site.kept.ca_key != create_authority().key
    assert site.read("shop") == site.kept.users["shop"] != "of-shop"


def test_a_cluster_at_other_addresses_is_rotated_only_as_what_the_operator_calls_it(site: Site) -> None:
    site.keep(add_authority())
    site.known.names = ["192.0.2.11"]
    with pytest.raises(TaskFailure, match=r"other-cluster.*rotate_copy=orders"):
        rotate.begin(make())
    with pytest.raises(TaskFailure, match="other-cluster"):
        node_certificates.install(make(), node_certificates.Order(is_renewal=True), check=True)
    assert site.kept == add_authority()


def test_site_finishes_for_a_copy_whose_nodes_are_down(site: Site) -> None:
    site.keep(add_authority(cluster="production"))
    site.living = []
    assert not rotate.begin(make())["goes_on"]
    assert (site.kept.pending, site.kept.former_ca) == (COPY, "")
    unfinished_rotation.refuse(make())
    site.living = list(HOSTS)
    assert after_start.finish_deployment(make(), has_quorum=True).is_changed
    assert (site.kept.pending, site.kept.former_logins) == ("", [])
    assert (site.read("admin"), site.read("shop")) == (site.kept.password, site.kept.users["shop"])
    assert site.read("ops") != "first-ops"


def test_after_the_loss_of_all_files_site_replaces_only_the_passwords_of_applications(site: Site) -> None:
    site.keep(replace(KEPT, pending=LOGIN, users={}))
    assert "New passwords: shop" in "".join(after_start.finish_deployment(make(), has_quorum=True).lines)
    assert (site.kept.pending, site.read("shop"), site.read("ops")) == ("", site.kept.users["shop"], "first-ops")


def test_an_expired_ca_is_replaced_without_a_leader_and_without_a_question(site: Site) -> None:
    site.keep(replace(age_authority(-0.5), ca_bridge="of the last rotation"))
    site.living = []
    course = rotate.begin(make())
    assert (course["renews"], course["has_leader"]) == (True, False)


@pytest.mark.parametrize(
    ("kept", "given", "words"),
    [
        ({"ca_bridge": "of the last rotation"}, {}, "clients_have_ca=orders"),
        ({}, {"clients_have_ca": "true"}, "expected the name of this cluster"),
        ({}, {"rotate_copy": "staging"}, "expected the name of this cluster"),
        ({}, {"rotate_users": "shop,billing"}, "no password was generated for billing"),
        ({}, {"rotate_users": "shop", "eventstore_users": [{"name": "shop"}]}, "no password was generated for shop"),
        ({"cluster": "production"}, {"rotate_users": "shop"}, "a copy shares all secrets"),
        ({"pending": "shop"}, {}, "rotate_secrets -e rotate_users=shop"),
        ({"pending": ALL}, {"rotate_users": "shop"}, "rotation-unfinished"),
        ({"pending": LOGIN}, {}, "eventstore.cluster.site"),
        ({"password": "lost"}, {"eventstore_admin_password": "mistyped"}, "the password of user admin is wrong"),
        ({}, {"eventstore_users": [{**SHOP, "password": "typed"}]}, "it has a password too"),
        ({}, {"eventstore_users": [{**SHOP, "name": "admin"}]}, "the playbooks log in as this user"),
    ],
)
def test_a_refusal_changes_nothing(site: Site, kept: t.Any, given: t.Any, words: str) -> None:
    site.keep(add_authority(**kept))
    with pytest.raises((TaskFailure, EventStoreError), match=words):
        rotate.begin(make(**given))
    assert (site.kept, site.nodes.changes()) == (add_authority(**kept), [])


def test_a_confirmed_second_rotation_goes_on(site: Site) -> None:
    site.keep(add_authority(ca_bridge="of the last rotation"))
    assert rotate.begin(make(clients_have_ca="orders"))["renews"]


def test_the_state_of_the_cluster_can_forbid_a_rotation(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(words: str, task: t.Any) -> None:
        before = site.kept
        with pytest.raises((TaskFailure, EventStoreError), match=words):
            rotate.begin(task)
        assert site.kept == before

    site.give(admin="changed")
    refuse("the password of user admin is wrong", make("5.0.11"))  # where no certificate can regain it
    site.keep(add_authority())
    moved = [Problem("data-left-behind", "the data are elsewhere", "").facts()]
    monkeypatch.setattr(requirements, "list_pending_changes", lambda *_given: moved)
    refuse("could not restart afterwards", make())
    site.living = []
    refuse("no node is leader", make())
    site.keep(Secrets())
    refuse("keep no generated secrets", make())
    site.known.kinds = {"es1": DENIED}
    refuse("needs root", make())


def test_nothing_but_a_renewal_installs_certificates_while_the_ca_changes(site: Site) -> None:
    site.keep(add_authority())
    node_certificates.check_folder(make())
    rotate.begin(make())
    node_certificates.check_folder(make(preflight_playbook="renew_certificates"))
    for work in (
        functools.partial(apply_checks.refuse_unfinished_work, looks={}),
        node_certificates.check_folder,
        functools.partial(node_certificates.install, order=node_certificates.Order(), check=True),
    ):
        with pytest.raises(TaskFailure, match="rotation-unfinished"):
            work(make())


def test_the_restore_of_an_older_backup_revives_no_password(site: Site) -> None:
    run(site, make("5.0.11"))
    run(site, make("5.0.11", rotate_users="shop"))
    site.give(admin="old", ops="of-a-lost-host", ansible="old", shop="of-shop")
    after_start.finish_restore(make("5.0.11", eventstore_users=[]), mock.Mock())
    assert (site.read("admin"), site.read("shop")) == (site.kept.password, site.kept.users["shop"])
    assert {site.read("ops"), site.read("ansible")}.isdisjoint({"old", "of-a-lost-host"})


@pytest.mark.parametrize(
    ("user", "is_passed", "is_retired"), [("admin", True, True), ("bob", False, True), ("bob", True, False)]
)
def test_users_ends_the_generated_passwords_once_the_inventory_has_a_login(
    site: Site, user: str, is_passed: bool, is_retired: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(job_logins, "update_after_users", mock.Mock(return_value=[]))
    site.nodes.users[user] = User("typed", ["$admins"])
    site.nodes.forget_history()
    login = {"eventstore_admin_user": user, "eventstore_admin_password": "typed"}
    task = make(**login, hostvars={"es1": {} if is_passed else login})
    assert users.conclude(task, changes=[], default_passwords=[])["changed"] is is_retired
    assert (site.read("ops") != "first-ops", site.read("admin") != "old", not site.kept.password) == (is_retired,) * 3
    assert not users.conclude(task, changes=[], default_passwords=[])["changed"]


def test_only_a_rotation_ends_a_password_of_admin_that_was_never_generated(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The applications of a migrated cluster log in as admin, and the playbooks as ansible."""
    monkeypatch.setattr(job_logins, "update_after_users", mock.Mock(return_value=[]))
    site.keep(replace(KEPT, user="ansible"))
    site.give(ansible="typed", admin="of-applications", ops="first-ops")
    login: t.Any = {"eventstore_admin_user": "ansible", "eventstore_admin_password": "typed"}
    task = make("5.0.11", eventstore_users=[], **login)
    users.conclude(task, changes=[], default_passwords=[])
    assert (site.kept.password, site.read("admin")) == ("", "of-applications")
    assert site.read("ops") != "first-ops"

    site.give(ansible="old", admin="of-applications", ops="first-ops")
    after_start.finish_restore(task, mock.Mock())
    assert (site.read("ansible"), site.read("admin")) == ("typed", "of-applications")
    assert site.read("ops") != "first-ops"

    site.give(ansible="typed", admin="old")  # the generated password was that of admin before the migration
    after_start.finish_restore(task, mock.Mock())
    assert site.read("admin") != "old"

    site.give(ansible="typed", admin="of-applications")
    run(site, task)
    assert site.read("admin") != "of-applications"
    site.give(ansible="typed", admin="of-applications")
    after_start.finish_restore(task, mock.Mock())
    assert site.read("admin") != "of-applications"


def test_a_running_job_follows_the_rotation(site: Site, tmp_path: Path) -> None:
    leader = site.find_nodes(make().plan["endpoints"], None)[0]
    job, stranger = FollowingAdmin(None, "admin", "old"), FollowingAdmin(None, "admin", "wrong")
    job.config_dir = stranger.config_dir = str(tmp_path)
    run(site, make())
    (tmp_path / "cluster.secrets").write_text(site.known.text)
    assert job.send("POST", leader, "/users/shop/command/disable").status == 200
    assert (job.knows_password(leader), stranger.knows_password(leader)) == (True, False)


# -- applications ------------------------------------------------------------------------------------------------------


def test_a_password_is_generated_once_and_forgotten_with_its_user(site: Site) -> None:
    task = make("5.0.11", eventstore_users=[SHOP, {**SHOP, "name": "billing"}])
    assert access.update(task, task.login) == (["billing: created"], [])
    assert site.kept.users == {"shop": "of-shop", "billing": site.read("billing")}
    assert access.update(task, task.login) == ([], [])
    task = make("5.0.11", eventstore_users=[{"name": "billing", "state": "absent"}])
    access.update(task, task.login)
    assert site.kept.users == {"shop": "of-shop"}


def test_site_leaves_the_password_of_an_existing_user(site: Site) -> None:
    site.keep(replace(KEPT, users={}))
    task = make("5.0.11")
    assert [problem.code for problem in access.update(task, task.login)[1]] == ["access-differs"]
    assert site.read("shop") == "of-shop" != site.kept.users["shop"]


def test_windows_hosts_keep_no_password(site: Site) -> None:
    task = make()
    for machine in task.plan["hosts"].values():
        machine["platform"] = "windows"
    with pytest.raises(EventStoreError, match="only the Linux hosts"):
        kept_users.provide(task, [Wanted("billing", generate_password=True)])
    assert site.kept == KEPT


def ask_for_connection(**arguments: object) -> t.Any:
    task = make(hosts=HOSTS[:1])
    action: t.Any = es_connection_info.ActionModule.__new__(es_connection_info.ActionModule)
    vars(action).update(vars(task), plan=task.plan)
    task._task.args = arguments
    return action.act()


def test_an_application_gets_its_connection_and_a_ca_that_all_nodes_serve(site: Site) -> None:
    site.keep(add_authority())
    rotate.begin(make())
    result = ask_for_connection(user="shop")
    assert result["connection_string"].startswith(f"esdb://{LEADER}:2113?tls=true")
    assert (result["ca"], result["password"]) == (create_authority().certificate, "of-shop")
    assert result["_ansible_no_log"]
    assert "_ansible_no_log" not in ask_for_connection(user="shop", show=True)
    assert "password" not in ask_for_connection()


def test_an_application_gets_no_password_that_does_not_work(site: Site) -> None:
    with pytest.raises(EventStoreError, match="keep no password for billing"):
        ask_for_connection(user="billing")
    rotate.begin(make(rotate_users="shop"))
    with pytest.raises(EventStoreError, match=r"is refused.*rotate_users=shop"):
        ask_for_connection(user="shop")
    assert site.read("shop") == "of-shop"


# -- lifetimes ---------------------------------------------------------------------------------------------------------


def open_folder(task: t.Any) -> certificate_folder.Folder:
    return certificate_folder.Folder(task._find_needle("files", "certificates"), task.plan, task.read_file)


def test_a_certificate_of_a_generated_ca_lasts_as_long_as_that(site: Site) -> None:
    site.keep(add_authority())
    folder, root = open_folder(make()), x509.load_pem_x509_certificate(create_authority().certificate.encode())
    new = folder.certificates("es1", folder.sign("es1").certificate)
    assert new.leaf
    assert new.leaf.ends - time.time() > 3649 * 86400
    key = certificates.load_private_key(create_authority().key.encode(), "")
    of_one_year = certificates.sign(root, key, [LEADER], "eventstoredb-node").certificate
    assert not folder.is_current("es1", folder.certificates("es1", of_one_year), 30)
    assert (folder.is_current("es1", new, 30), folder.is_current("es1", new, 400)) == (True, False)


@pytest.mark.parametrize(("days", "is_due"), [(5, True), (40, False)])
def test_a_renewal_learns_that_the_ca_ends(site: Site, days: int, is_due: bool) -> None:
    site.keep(age_authority(days))
    assert bool(open_folder(make()).check_end(30)) is is_due


def test_an_expired_ca_names_the_rotation(site: Site) -> None:
    site.keep(age_authority(-0.5))
    with pytest.raises(EventStoreError, match=r"has expired.*rotate_secrets"):
        open_folder(make()).sign("es1")


@pytest.mark.parametrize(
    ("passed_days", "served_days", "codes"),
    [(0, 3651, []), (0, 365, ["certificate-ends-early"]), (3280, 3651, []), (3290, 3651, ["authority-ends"])],
)
def test_status_warns_of_short_certificates_and_a_year_before_the_ca_ends(
    site: Site, passed_days: int, served_days: int, codes: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    site.keep(add_authority())
    monkeypatch.setattr(certificate_ends, "time", mock.Mock(time=lambda: time.time() + passed_days * 86400))
    ends = datetime.now(timezone.utc) + timedelta(days=served_days)
    gossip: t.Any = {"views": [{"host": "es1", "certificate": {"not_after": f"{ends:%Y-%m-%dT%H:%M:%SZ}"}}]}
    assert [problem.code for problem in certificate_ends.check(make(), gossip)] == codes
