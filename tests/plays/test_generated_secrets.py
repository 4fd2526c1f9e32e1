# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters whose inventory has no password and no CA. The checks use only the printed commands, and curl."""

from __future__ import annotations

import json
import shutil
import uuid
from pathlib import Path

import pytest

from tests.plays import default_cluster
from tests.plays.default_cluster import Project
from tests.support.default_site import log_in
from tests.support.lab_site import append, changed

project = default_cluster.project
TLS = "26.0.4"
ROLES = """
- hosts: eventstore
  gather_facts: false
  serial: 1
  roles: [eventstore.cluster.preflight, eventstore.cluster.distribution, eventstore.cluster.certificates, eventstore.cluster.services]
"""  # noqa: E501
ENTRY_POINTS = """
- hosts: eventstore
  gather_facts: false
  roles: [eventstore.cluster.distribution]
  tasks:
    - ansible.builtin.import_role: {name: eventstore.cluster.services, tasks_from: write}
    - ansible.builtin.import_role: {name: eventstore.cluster.services, tasks_from: "{{ entry }}"}
"""


def locate_secrets(project: Project, host: str) -> Path:
    return project.folder / "eventstore" / host / "config/cluster.secrets"


@pytest.mark.parametrize(("version", "ip"), [("3.4.0", "127.0.2.11"), ("24.10.4", "127.0.2.12"), (TLS, "127.0.2.13")])
def test_the_defaults_give_a_closed_cluster(project: Project, version: str, ip: str) -> None:
    scheme = "http" if version == "3.4.0" else "https"
    project.add("eventstore", [ip], version, **({"eventstore_cluster_mode": "nodes"} if scheme == "http" else {}))
    login = project.fetch_login(project.play("site"))
    assert login.scheme == scheme
    assert log_in(f"{ip}:2113", login, *map(login.with_default_password, ("admin", "ops"))) == [200, 401, 401]
    assert locate_secrets(project, "eventstore1").stat().st_mode & 0o777 == 0o600
    if scheme == "https":  # so changeit has never worked
        names = {name for each in project.list_processes("eventstore", "eventstore1") for name in each.environ()}
        prefix = "KURRENTDB" if version == TLS else "EVENTSTORE"
        assert {f"{prefix}_DEFAULT_ADMIN_PASSWORD", f"{prefix}_DEFAULT_OPS_PASSWORD"} <= names
    else:
        assert "password-needed" in project.play("site", fails=True, eventstore_backup_send="true")
    said = project.play("site")
    assert set(changed(said).values()) == {0}
    assert "pending" not in said


@pytest.mark.parametrize(
    ("entry", "state", "ip"), [("state", "restarted", "127.0.2.14"), ("turn", "started", "127.0.2.16")]
)
def test_a_cluster_that_is_written_and_then_started_is_closed_too(
    project: Project, entry: str, state: str, ip: str
) -> None:
    project.add("eventstore", [ip], "3.4.0", eventstore_cluster_mode="nodes")
    (project.folder / "own.yml").write_text(ENTRY_POINTS)
    given = json.dumps({"entry": entry, "services_state": state})
    login = project.fetch_login(project.run(project.folder / "own.yml", "-e", given))
    assert log_in(f"{ip}:2113", login, *map(login.with_default_password, ("admin", "ops"))) == [200, 401, 401]
    assert append(f"{ip}:2113", str(uuid.uuid4())) == 401


@pytest.mark.slow
def test_the_secrets_follow_the_configuration_to_another_directory(project: Project) -> None:
    ip = "127.0.2.15"
    group = project.add("eventstore", [ip], TLS)
    login = project.fetch_login(project.play("site"))
    group["vars"]["eventstore_config_dir"] += "-moved"
    assert "eventstore has quorum" in project.play("status")
    assert "a restart of es-eventstore-database is pending" in project.play("site")
    project.play("rolling_restart", stop_cluster="eventstore")
    shutil.rmtree(locate_secrets(project, "eventstore1").parent)
    assert project.fetch_login(project.play("status")) == login
    assert log_in(f"{ip}:2113", login) == [200]


@pytest.mark.slow
def test_the_roles_set_the_passwords_in_batches_and_site_copies_a_lost_file(project: Project) -> None:
    ips = [f"127.0.2.2{number}" for number in (1, 2, 3)]
    project.add("eventstore", ips, TLS)
    (project.folder / "roles.yml").write_text(ROLES)
    login = project.fetch_login(project.run(project.folder / "roles.yml"))
    assert [log_in(f"{ip}:2113", login, login.with_default_password()) for ip in ips] == [[200, 401]] * 3
    text = locate_secrets(project, "eventstore1").read_text()
    locate_secrets(project, "eventstore1").unlink()
    assert "secrets-missing: eventstore1" in project.play("status")
    project.play("site")
    assert [locate_secrets(project, f"eventstore{number}").read_text() for number in (1, 2, 3)] == [text] * 3


@pytest.mark.slow
def test_the_operator_takes_over_the_ca_and_the_password(project: Project) -> None:
    ip = "127.0.2.31"
    group = project.add("eventstore", [ip], TLS)
    login = project.fetch_login(project.play("site"))
    (project.work / "certificates/ca").mkdir(parents=True)
    shutil.copy(project.work / "ca.crt", project.work / "certificates/ca")
    project.play("certificates", new_ca=True)
    project.play("renew_certificates")
    assert "PRIVATE KEY" not in locate_secrets(project, "eventstore1").read_text()
    assert log_in(f"{ip}:2113", login) == [0]
    shutil.copy(project.work / "certificates/ca/ca.crt", project.work)
    assert log_in(f"{ip}:2113", login) == [200]

    typed = group["vars"]["eventstore_admin_password"] = "of-the-inventory"  # noqa: S105 - made up
    project.play("users")
    assert log_in(f"{ip}:2113", login, login._replace(password=typed)) == [401, 200]
    assert "cluster.secrets" in project.play("remove", stop_cluster="eventstore")
    assert locate_secrets(project, "eventstore1").exists()
    project.play("remove", stop_cluster="eventstore", database_remove_data="eventstore")
    assert not locate_secrets(project, "eventstore1").exists()


@pytest.mark.slow
def test_a_replica_has_the_ca_for_the_fence_of_a_failover(project: Project) -> None:
    hosts = project.add("eventstore", [f"127.0.2.5{number}" for number in (1, 2, 3, 4)], TLS)["hosts"]
    hosts["eventstore4"]["eventstore_role"] = "read_only"
    login = project.fetch_login(project.play("site"))
    lost = ["eventstore1", "eventstore2", "eventstore3"]
    for host in lost:
        for process in project.list_processes("eventstore", host):
            process.kill()
        locate_secrets(project, host).unlink()
        hosts[host]["eventstore_role"] = "read_only"
    hosts["eventstore4"]["eventstore_role"] = "voting"
    project.play("promote", lost=",".join(lost), stop_cluster="eventstore")
    assert log_in("127.0.2.54:2113", login) == [200]
