# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters whose inventory has no password and no CA. The checks use only the printed commands, and curl."""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import shutil
import typing as t
import uuid
from pathlib import Path

import psutil
import pytest
import yaml

from tests.plays.migration import provide_group
from tests.support.ansible_runs import ANSIBLE_COMPLAINS, run_ansible
from tests.support.lab_site import ROOT, append, changed, curl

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


class Project:
    """An inventory in a directory that has no secret."""

    def __init__(self, folder: Path, stack: contextlib.ExitStack) -> None:
        self.folder, self._stack = folder, stack
        self.groups: dict[str, t.Any] = {}

    def add(self, name: str, ips: t.Sequence[str], version: str, **more: object) -> dict[str, t.Any]:
        group = self.groups[name] = self._stack.enter_context(provide_group(self.folder, name, ips, version, **more))
        del group["vars"]["eventstore_admin_password"], group["vars"]["eventstore_default_acl"]
        return t.cast("dict[str, t.Any]", group)

    def run(self, program: str, *arguments: str, fails: bool = False) -> str:
        (self.folder / "hosts.yml").write_text(yaml.safe_dump(self.groups))
        done = run_ansible(program, *arguments, cwd=self.folder, home=self.folder / "home", timeout=None)
        said = done.stdout + done.stderr
        assert bool(done.returncode) == fails, said
        assert not ANSIBLE_COMPLAINS.search(said), said
        assert "PRIVATE KEY" not in said
        return said

    def play(self, playbook: str, group: str = "eventstore", *, fails: bool = False, **options: object) -> str:
        given = json.dumps({"eventstore_inventory_group": group, **options})
        path = str(ROOT / f"playbooks/{playbook}.yml")
        return self.run("ansible-playbook", path, "-i", "hosts.yml", "-e", given, fails=fails)

    def read_login(self, said: str) -> str:
        """Run the printed commands, which also leave ca.crt in the directory."""
        outputs = [
            self.run(*shlex.split(line)) for line in re.findall(r"^To (?:see|get) the .*?: (.*)", said, re.MULTILINE)
        ]
        (login,) = re.findall(r"^\w+:[0-9a-f]{32}$", "\n".join(outputs), re.MULTILINE)
        assert login.partition(":")[2] not in said
        return str(login)

    def log_in(self, ip: str, *logins: str, scheme: str = "https") -> list[int]:
        trust = ("--cacert", str(self.folder / "ca.crt")) if scheme == "https" else ()
        return [curl(f"{scheme}://{ip}:2113/users/$current", "--user", login, *trust)[0] for login in logins]

    def locate(self, host: str) -> Path:
        return self.folder / host.rstrip("0123456789") / host / "config/cluster.secrets"

    def list_processes(self, host: str) -> list[psutil.Process]:
        home = str(self.locate(host).parents[1])
        return [each for each in psutil.process_iter(["cmdline"]) if f"{home}/" in " ".join(each.info["cmdline"] or ())]


@pytest.fixture
def project(tmp_path: Path) -> t.Iterator[Project]:
    with contextlib.ExitStack() as stack:
        yield Project(tmp_path, stack)


@pytest.mark.parametrize(("version", "ip"), [("3.4.0", "127.0.2.11"), ("24.10.4", "127.0.2.12"), (TLS, "127.0.2.13")])
def test_the_defaults_give_a_closed_cluster(project: Project, version: str, ip: str) -> None:
    scheme = "http" if version == "3.4.0" else "https"
    project.add("eventstore", [ip], version, **({"eventstore_cluster_mode": "nodes"} if scheme == "http" else {}))
    login = project.read_login(project.play("site"))
    assert project.log_in(ip, login, "admin:changeit", "ops:changeit", scheme=scheme) == [200, 401, 401]
    assert project.locate("eventstore1").stat().st_mode & 0o777 == 0o600
    if scheme == "https":  # so changeit has never worked
        names = {name for each in project.list_processes("eventstore1") for name in each.environ()}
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
    login = project.read_login(project.run("ansible-playbook", "own.yml", "-i", "hosts.yml", "-e", given))
    assert project.log_in(ip, login, "admin:changeit", "ops:changeit", scheme="http") == [200, 401, 401]
    assert append(f"{ip}:2113", str(uuid.uuid4())) == 401


@pytest.mark.slow
def test_the_secrets_follow_the_configuration_to_another_directory(project: Project) -> None:
    ip = "127.0.2.15"
    group = project.add("eventstore", [ip], TLS)
    login = project.read_login(project.play("site"))
    group["vars"]["eventstore_config_dir"] += "-moved"
    assert "eventstore has quorum" in project.play("status")
    assert "a restart of es-eventstore-database is pending" in project.play("site")
    project.play("rolling_restart", stop_cluster="eventstore")
    shutil.rmtree(project.locate("eventstore1").parent)
    assert project.read_login(project.play("status")) == login
    assert project.log_in(ip, login) == [200]


@pytest.mark.slow
def test_the_roles_set_the_passwords_in_batches_and_site_copies_a_lost_file(project: Project) -> None:
    ips = [f"127.0.2.2{number}" for number in (1, 2, 3)]
    project.add("eventstore", ips, TLS)
    (project.folder / "roles.yml").write_text(ROLES)
    login = project.read_login(project.run("ansible-playbook", "roles.yml", "-i", "hosts.yml"))
    assert [project.log_in(ip, login, "admin:changeit") for ip in ips] == [[200, 401]] * 3
    text = project.locate("eventstore1").read_text()
    project.locate("eventstore1").unlink()
    assert "secrets-missing: eventstore1" in project.play("status")
    project.play("site")
    assert [project.locate(f"eventstore{number}").read_text() for number in (1, 2, 3)] == [text] * 3


@pytest.mark.slow
def test_the_operator_takes_over_the_ca_and_the_password(project: Project) -> None:
    ip = "127.0.2.31"
    group = project.add("eventstore", [ip], TLS)
    login = project.read_login(project.play("site"))
    (project.folder / "certificates/ca").mkdir(parents=True)
    shutil.copy(project.folder / "ca.crt", project.folder / "certificates/ca")
    project.play("certificates", new_ca=True)
    project.play("renew_certificates")
    assert "PRIVATE KEY" not in project.locate("eventstore1").read_text()
    assert project.log_in(ip, login) == [0]
    shutil.copy(project.folder / "certificates/ca/ca.crt", project.folder)
    assert project.log_in(ip, login) == [200]

    group["vars"]["eventstore_admin_password"] = "of-the-inventory"  # noqa: S105
    project.play("users")
    assert project.log_in(ip, login, "admin:of-the-inventory") == [401, 200]
    assert "cluster.secrets" in project.play("remove", stop_cluster="eventstore")
    assert project.locate("eventstore1").exists()
    project.play("remove", stop_cluster="eventstore", database_remove_data="eventstore")
    assert not project.locate("eventstore1").exists()


@pytest.mark.slow
def test_scale_brings_the_secrets_to_new_hosts(project: Project) -> None:
    group = project.add("eventstore", ["127.0.2.41"], TLS)
    login = project.read_login(project.play("site"))
    group["hosts"] |= {f"eventstore{number}": {"eventstore_int_ip": f"127.0.2.4{number}"} for number in (2, 3)}
    project.play("scale", stop_cluster="eventstore")
    assert len({project.locate(host).read_text() for host in group["hosts"]}) == 1
    assert project.log_in("127.0.2.43", login) == [200]


@pytest.mark.slow
def test_a_replica_has_the_ca_for_the_fence_of_a_failover(project: Project) -> None:
    hosts = project.add("eventstore", [f"127.0.2.5{number}" for number in (1, 2, 3, 4)], TLS)["hosts"]
    hosts["eventstore4"]["eventstore_role"] = "read_only"
    login = project.read_login(project.play("site"))
    lost = ["eventstore1", "eventstore2", "eventstore3"]
    for host in lost:
        for process in project.list_processes(host):
            process.kill()
        project.locate(host).unlink()
        hosts[host]["eventstore_role"] = "read_only"
    hosts["eventstore4"]["eventstore_role"] = "voting"
    project.play("promote", lost=",".join(lost), stop_cluster="eventstore")
    assert project.log_in("127.0.2.54", login) == [200]


@pytest.mark.slow
def test_a_clone_keeps_its_own_login(project: Project) -> None:
    where = {"eventstore_backup_fetch": str(project.folder / "sent")}
    for name, ip in (("orders", "127.0.2.61"), ("staging", "127.0.2.62")):
        project.add(name, [ip], TLS, eventstore_backup_dir=str(project.folder / name / "backups"), **where)
    project.groups["staging"]["vars"]["eventstore_clone_of"] = "orders"
    of_orders = project.read_login(project.play("site", "orders"))
    of_staging = project.read_login(project.play("site", "staging"))
    project.play("backup", "orders")
    (backup,) = (project.folder / "sent/orders").iterdir()
    password = of_orders.partition(":")[2]
    project.play("clone", "staging", backup_name=backup.name, stop_cluster="staging", clone_password=password)
    assert project.log_in("127.0.2.62", of_staging, of_orders) == [200, 401]


@pytest.mark.slow
def test_a_migrated_database_keeps_its_admin_and_the_playbooks_get_a_user(project: Project) -> None:
    project.add("old", ["127.0.2.71"], "3.4.0", eventstore_cluster_mode="nodes")
    project.add("new", ["127.0.2.72"], TLS, eventstore_migrate_from="old")
    of_old = project.read_login(project.play("site", "old"))
    before = project.locate("old1").read_text()
    project.play("site", "new")
    project.play("migrate", "new", stop_cluster="old")
    of_new = project.read_login(project.play("status", "new"))
    assert of_new.startswith("ansible:")
    assert project.log_in("127.0.2.72", of_old, of_new, "admin:changeit") == [200, 200, 401]
    assert project.locate("old1").read_text() == before
