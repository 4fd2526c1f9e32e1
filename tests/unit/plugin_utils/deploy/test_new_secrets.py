# SPDX-License-Identifier: GPL-3.0-or-later
"""What a new cluster gets generated, and when it is refused instead."""

from __future__ import annotations

import contextlib
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import COPY, Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import admin_login, kept_authority, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import (
    copied_secrets,
    first_passwords,
    new_secrets,
)
from tests.unit.plugin_utils.deploy.test_first_passwords import FULL, make_action

FIRST_PASSWORDS = {"first_admin_password", "first_ops_password"}
LOGIN, CA = {"user", "password"}, {"ca_certificate", "ca_key"}
ADMIN, OPS = "EVENTSTORE_DEFAULT_ADMIN_PASSWORD", "EVENTSTORE_DEFAULT_OPS_PASSWORD"
STORED = Path(__file__).parents[2] / "promises/stored"
KEPT = Secrets("admin", "generated", ca_key="key", cluster="orders")
OWN, ELSEWHERE = ["planned"], ["198.51.100.1", "127.0.0.1"]
OURS = {"is_ours": True}


@pytest.fixture(autouse=True)
def known(monkeypatch: pytest.MonkeyPatch) -> kept_secrets.SecretsSurvey:
    """Replace the hosts' files and the memory of the run."""
    made = kept_secrets.SecretsSurvey("cluster1", [])
    monkeypatch.setattr(kept_secrets, "survey", lambda _action: made)
    monkeypatch.setattr(kept_secrets, "_open_memory", lambda *_given: contextlib.nullcontext(made))
    monkeypatch.setattr(kept_authority, "find_own_folder", lambda *_given: None)
    return made


@pytest.fixture(autouse=True)
def present(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the addresses that the hosts have now."""
    addresses: list[str] = []
    monkeypatch.setattr(copied_secrets.host_calls, "call_on", lambda *_given: addresses)
    return addresses


def generate(**given: t.Any) -> t.Any:
    action = make_action(**{"password": "", **given})
    new_secrets.generate(action, starts=True)
    return action


@pytest.mark.parametrize(
    ("given", "parts"),
    [
        ({"version": "24.10.4"}, LOGIN | FIRST_PASSWORDS | CA),
        ({"version": "22.10.5"}, LOGIN | CA),
        ({"version": "24.10.4", "password": "typed"}, FIRST_PASSWORDS | CA),
        ({"version": "24.10.4", "password": "changeit"}, CA),
        ({"version": "24.10.4", "variables": {"eventstore_certificates": "missing"}}, LOGIN | FIRST_PASSWORDS),
        ({"version": "24.10.4", "environment": {ADMIN: "typed"}}, FIRST_PASSWORDS | CA),
        ({"version": "24.10.4", "data": FULL}, set()),
        ({"version": "24.10.4", "data": (False,)}, set()),
        ({"version": "24.10.4", "playbook": "take_over"}, set()),
    ],
)
def test_only_what_a_new_cluster_lacks_is_generated(known: t.Any, given: t.Any, parts: set[str]) -> None:
    generate(**given)
    assert {name for name, value in vars(known.secrets).items() if value} - {"cluster", "serial"} == parts
    assert "typed" not in known.text


def test_the_secrets_of_an_interrupted_run_stay(known: t.Any) -> None:
    generate()
    before = known.text
    generate()
    assert known.text == before


def test_a_new_cluster_does_not_take_the_secrets_that_another_one_has_left(known: t.Any) -> None:
    generate()
    known.hosts, known.kinds = ["es1", "es2"], {"es1": kept_secrets.ABSENT, "es2": kept_secrets.FOUND}
    action = make_action(password="")
    action.plan["cluster_name"] = "staging"
    with pytest.raises(TaskFailure, match=r"other-cluster: es2: .* generated for the cluster orders") as refusal:
        new_secrets.generate(action, starts=True)
    assert "mv /etc/eventstore/cluster.secrets " in refusal.value.text


def deploy_existing(known: t.Any, names: list[str], cluster: str = "orders", **given: t.Any) -> None:
    """Deploy hosts that have the secrets of orders, and certificates with these names. OWN stands for the planned."""
    action = make_action(FULL, password="", **given)
    planned = [machine["int_ip"] for machine in action.plan["hosts"].values()]
    known.hosts, known.kinds = ["es1"], {"es1": kept_secrets.FOUND}
    known.text, known.names = known.text or KEPT.format(), planned if names == OWN else names
    action.plan["cluster_name"] = cluster
    new_secrets.generate(action, starts=True)


def test_a_renamed_cluster_keeps_its_secrets_under_the_new_name(known: t.Any) -> None:
    deploy_existing(known, OWN, "renamed")
    assert known.secrets == replace(KEPT, cluster="renamed", serial=1)


@pytest.mark.parametrize(
    ("names", "cluster", "cure"),
    [
        (ELSEWHERE, "staging", "rotate_secrets`"),
        (ELSEWHERE, "orders", "rotate_copy=orders"),
        ([], "staging", "keep_secrets=staging"),
    ],
)
def test_a_copy_is_refused_until_it_is_cured_or_confirmed(known: t.Any, names: t.Any, cluster: str, cure: str) -> None:
    with pytest.raises(TaskFailure, match=f"other-cluster: .*{cure}"):
        deploy_existing(known, names, cluster)
    assert known.secrets == KEPT
    deploy_existing(known, names, cluster, variables={"keep_secrets": cluster})
    known.text = replace(KEPT, cluster=cluster, pending=COPY).format()
    deploy_existing(known, names, cluster)


def test_a_node_that_moves_to_another_address_of_its_host_is_no_copy(known: t.Any, present: list[str]) -> None:
    present += ELSEWHERE
    deploy_existing(known, ELSEWHERE)
    assert known.secrets == KEPT


def test_new_secrets_are_no_copy_beside_the_certificates_of_a_hosts_image(known: t.Any) -> None:
    known.names = ELSEWHERE
    copied_secrets.refuse(generate(version="24.10.4"))
    assert known.secrets.ca_key


def test_the_file_that_a_reused_host_has_kept_is_not_taken_for_a_renaming(known: t.Any) -> None:
    action = make_action(FULL)
    action.plan["cluster_name"] = "staging"
    known.hosts, known.text = list(action.plan["hosts"]), KEPT.format()
    known.kinds = {**dict.fromkeys(known.hosts, kept_secrets.ABSENT), "es2": kept_secrets.FOUND}
    known.names = [machine["int_ip"] for machine in action.plan["hosts"].values()]
    with pytest.raises(TaskFailure, match=r"other-cluster: es2: .* generated for the cluster orders"):
        copied_secrets.check(action)
    action.variables["keep_secrets"] = "staging"
    copied_secrets.check(action)
    assert known.secrets.cluster == "staging"


@pytest.mark.parametrize("is_confirmed", [False, True], ids=["one host is replaced", "all have moved"])
def test_the_record_of_a_ca_follows_its_cluster(
    is_confirmed: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kept_authority, "find_created_folder", lambda *_given: tmp_path)
    action, record = (
        make_action(variables={"keep_secrets": "orders"} if is_confirmed else {}),
        tmp_path / "ca/addresses",
    )
    planned = sorted(machine["int_ip"] for machine in action.plan["hosts"].values())
    before = ["192.0.2.1", *([] if is_confirmed else planned[1:])]
    record.parent.mkdir()
    record.write_text("\n".join(before))
    for action.is_dry_run, expected in ((True, before), (False, planned)):
        copied_secrets.check_found_authority(action)
        assert record.read_text().split() == expected


def test_a_ca_of_the_controller_serves_only_the_hosts_of_its_cluster(
    known: t.Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kept_authority, "find_created_folder", lambda *_given: tmp_path)
    (tmp_path / "ca").mkdir()
    action, record = make_action(), tmp_path / "ca/addresses"
    action.is_dry_run = False
    planned = sorted(machine["int_ip"] for machine in action.plan["hosts"].values())
    for _run in range(2):
        copied_secrets.check_found_authority(action)
        assert record.read_text().split() == planned
    record.write_text((STORED / "4.0.0/authority/addresses").read_text())
    for number, machine in enumerate(action.plan["hosts"].values(), start=1):
        machine["int_ip"] = f"192.0.2.{number}"
    with pytest.raises(TaskFailure, match=r"belongs to the cluster at 192\.168\.1\.11, 192\.168\.1\.12"):
        new_secrets.generate(action, starts=True)
    known.names = ["192.0.2.1"]  # its hosts were replaced one by one
    copied_secrets.check_found_authority(action)


@pytest.mark.parametrize(
    ("silent", "deployed", "pending"), [("", [], cluster_secrets.LOGIN), ("es3", [], ""), ("", [OURS], "")]
)
def test_only_a_cluster_that_has_lost_all_root_disks_gets_new_secrets(
    known: t.Any, silent: str, deployed: t.Any, pending: str
) -> None:
    action = make_action(FULL, password="", version="24.10.4")
    known.hosts = list(action.plan["hosts"])
    known.kinds = {host: kept_secrets.SILENT if host == silent else kept_secrets.ABSENT for host in known.hosts}
    for host in known.hosts:
        look = action.preflight_results.setdefault(host, {})
        look["deployed"] = {"nodes": deployed if host == "es1" else []}
    new_secrets.generate(action, starts=True)
    kept = known.secrets
    assert (kept.pending, bool(kept.password), bool(kept.ca_key)) == (pending, bool(pending), bool(pending))


@pytest.mark.parametrize(
    ("given", "names"),
    [({}, {ADMIN, OPS}), ({"environment": {ADMIN: "typed"}}, {OPS}), ({"tls": "insecure"}, set())],
)
def test_a_node_gets_the_first_passwords_only_if_it_starts_with_them(given: t.Any, names: set[str]) -> None:
    action = generate(version="24.10.4", **given)
    assert admin_login.build_environment(action, "24.10.4").keys() == names
    assert admin_login.build_environment(action, "22.10.5") == {}


def test_the_password_of_the_environment_is_the_operators() -> None:
    request = first_passwords.read_request(generate(version="24.10.4", environment={ADMIN: "typed"}))
    assert request
    assert (request.login.password, request.keeps_first_password) == ("typed", True)


def test_no_password_is_generated_in_place_of_an_undefined_one(known: t.Any) -> None:
    with pytest.raises(TaskFailure, match="'vault_ops' is undefined"):
        generate(password="{{ vault_ops }}")  # noqa: S106
    assert not known.text


def test_a_limit_to_one_new_host_is_not_told_to_create_a_ca() -> None:
    with pytest.raises(TaskFailure, match="without `--limit`"):
        generate(data=(False,), variables={"ansible_limit": "es1"})


def test_a_new_cluster_on_windows_needs_a_password() -> None:
    action = make_action(password="")
    for machine in action.plan["hosts"].values():
        machine["platform"] = "windows"
    with pytest.raises(TaskFailure, match="on Windows needs a password"):
        new_secrets.generate(action, starts=True)


@pytest.mark.parametrize("name", ["repository", "send", "fetch"])
def test_up_to_5_backups_leave_the_hosts_only_with_a_password_in_the_inventory(
    known: t.Any, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(new_secrets, "describe", lambda _action: ["To see the login"])
    action = make_action(password="", variables={f"eventstore_backup_{name}": "/mnt"})
    action.plan["version"] = "5.0.11"
    with pytest.raises(TaskFailure, match="backups leave the hosts"):
        new_secrets.generate(action, starts=True)
    new_secrets.require_password_for_backups(action)  # a cluster without a generated password
    known.text = Secrets("admin", "generated").format()
    with pytest.raises(TaskFailure, match="backups leave the hosts"):
        new_secrets.require_password_for_backups(action)
    action.variables["eventstore_admin_password"] = "typed"  # noqa: S105
    new_secrets.require_password_for_backups(action)


@pytest.mark.parametrize(
    ("config", "options", "is_moved"),
    [
        ("/former/database.yaml", None, True),
        ("/former/other.conf", None, False),
        ("/own/other.conf", {"CertificateFile": "/former/certs/node.crt"}, True),
        ("/own/other.conf", {"CertificateFile": "/etc/eventstore/certs/node.crt"}, False),
    ],
)
def test_the_secrets_follow_the_configuration_to_another_directory(
    known: t.Any, config: str, options: t.Any, is_moved: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    kept = Secrets("admin", "generated")

    def ask(_action: object, hosts: list[str], path: str) -> dict[str, kept_secrets.Answer]:
        assert path == "/former/cluster.secrets"
        stray = kept_secrets.Answer(kept_secrets.FOUND, Secrets("admin", "outdated").format())
        return {**dict.fromkeys(hosts, kept_secrets.Answer(kept_secrets.FOUND, kept.format())), "es1": stray}

    monkeypatch.setattr(kept_secrets, "_ask_hosts", ask)
    known.hosts = ["es1", "es2", "es3"]
    look: t.Any = {"deployed": {"nodes": [{"is_ours": True, "config": config, "options": options}]}}
    new_secrets.follow_directory(make_action(FULL, password=""), look)
    assert known.secrets == (kept if is_moved else Secrets())
