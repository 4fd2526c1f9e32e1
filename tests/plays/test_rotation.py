# SPDX-License-Identifier: GPL-3.0-or-later
"""Rotations of generated secrets that are killed, overlap or lack a host. The first tests share three nodes."""

from __future__ import annotations

import contextlib
import http.client
import json
import re
import shutil
import ssl
import subprocess
import typing as t
from pathlib import Path

import psutil
import pytest

from tests.plays.default_cluster import ATOMPUB, SHOP_PASSWORD, Cluster, Project
from tests.support.ansible_runs import ROOT, finish, start_ansible
from tests.support.lab_site import curl, wait_for
from tests.support.logins import Login
from tests.support.watcher import Writer

pytestmark = pytest.mark.slow  # the decisions alone: unit/plugin_utils/steps/test_rotate.py
CONFIRMED = ("-e", "clients_have_ca=orders")


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Project]:
    with contextlib.ExitStack() as stack:
        yield Project(tmp_path_factory.mktemp("rotation"), stack)


@pytest.fixture(scope="module")
def orders(project: Project) -> Cluster:
    site = Cluster(project, "orders", "127.1.177", "26.0.4", **ATOMPUB)
    site.add_host()
    site.add_host()
    site.play("site")
    return site


class Stolen:
    """What someone with root on the first host can take along."""

    def __init__(self, site: Cluster, folder: Path) -> None:
        config = site.locate(f"{site.name}1") / "config"
        self._site, self.folder = site, Path(shutil.copytree(config / "certs", folder / "stolen"))
        self._passwords = re.findall(r"\b[0-9a-f]{32}\b", (config / "cluster.secrets").read_text())

    def connect(self, host: str) -> http.client.HTTPSConnection:
        context = ssl.create_default_context(cafile=self.folder / "ca/ca.crt")
        context.load_cert_chain(self.folder / "node.crt", self.folder / "node.key")
        address = self._site.hosts[host]["eventstore_int_ip"]
        return http.client.HTTPSConnection(address, 2113, context=context, timeout=20)

    def require_worthless(self, *hosts: str) -> None:
        for host in hosts or self._site.hosts:
            logins = [f"{user}:{password}" for user in ("admin", "ops") for password in self._passwords]
            assert {self._site.ask(host, "/users/$current", login=login)[0] for login in logins} == {401}
            assert not is_node(self.connect(host))
            url = f"https://{self._site.hosts[host]['eventstore_int_ip']}:2113/info"
            assert curl(url, "--cacert", str(self.folder / "ca/ca.crt"))[0] == 200, "a client is locked out"


def is_node(connection: http.client.HTTPSConnection) -> bool:
    """A follower refuses a node's certificate for users, so this asks for the options."""
    try:
        connection.request("GET", "/info/options")
        answer = connection.getresponse()
        answer.read()
    except (OSError, http.client.HTTPException):
        return False
    return answer.status == 200


def start(site: Cluster, controller: str, playbook: str, *arguments: str) -> subprocess.Popen[str]:
    """Start a playbook on a controller that has only the inventory."""
    folder = site.project.work / controller
    folder.mkdir(exist_ok=True)
    given = ("-i", site.project.folder / "hosts.yml", "-e", f"eventstore_inventory_group={site.name}", *arguments)
    path = ROOT / f"playbooks/{playbook}.yml"
    return start_ansible("ansible-playbook", path, *given, cwd=folder, home=folder / "home", stderr=subprocess.STDOUT)


def kill_at(run: subprocess.Popen[str], words: str, count: int = 1) -> None:
    """Kill the controller's processes when it has printed these words so often. A node that it started stays."""
    assert run.stdout
    said = ""
    for line in run.stdout:
        said += line
        if said.count(words) == count:
            break
    assert run.poll() is None, said
    main = psutil.Process(run.pid)
    for process in [main, *main.children()]:
        with contextlib.suppress(psutil.NoSuchProcess):
            process.kill()
    run.stdout.close()
    run.wait()


@contextlib.contextmanager
def writing(site: Cluster, stolen: Stolen) -> t.Iterator[None]:
    """Write as an application that never gets the new CA. Afterwards each node has each acknowledged event."""
    addresses = [f"{host['eventstore_int_ip']}:2113" for host in site.hosts.values()]
    trust = ssl.create_default_context(cafile=stolen.folder / "ca/ca.crt")
    with Writer(addresses, trust, 0.5, Login("shop", SHOP_PASSWORD)) as writer:
        yield
        count = len(writer.acknowledged)
        wait_for(lambda: len(writer.acknowledged) > count)
    wait_for(lambda: not any(map(writer.lost, addresses)))


def test_other_controllers_finish_a_killed_rotation(orders: Cluster, tmp_path: Path) -> None:
    stolen = Stolen(orders, tmp_path)
    assert all(is_node(stolen.connect(host)) for host in orders.hosts)
    nodes = {orders.find_node(host).pid for host in orders.hosts}
    with writing(orders, stolen):
        kill_at(start(orders, "first", "rotate_secrets"), "TASK [Set the passwords]")
        login = orders.login
        kill_at(start(orders, "second", "rotate_secrets"), "TASK [Replace the certificate of this host", 2)
        for playbook in ("status", "site"):
            refused = finish(start(orders, "third", playbook))
            assert (bool(refused.returncode), "rotation-unfinished" in refused.stdout) == (True, True), refused.stdout
        assert "the former passwords and the former CA no longer log in" in orders.play("rotate_secrets")
    assert orders.login == login
    assert nodes.isdisjoint(orders.find_node(host).pid for host in orders.hosts), "open connections keep their rights"
    stolen.require_worthless()
    orders.check()


def test_site_takes_back_a_host_that_was_off(orders: Cluster, tmp_path: Path) -> None:
    stolen, secrets = Stolen(orders, tmp_path), orders.locate("orders3") / "config/cluster.secrets"
    before, own = secrets.read_text(), dict(orders.hosts["orders3"])
    orders.play("stop", "--limit", "orders3")
    orders.hosts["orders3"].update(ansible_connection="ssh", ansible_ssh_executable=shutil.which("false"))
    orders.hosts["orders3"]["ansible_host"] = own["eventstore_int_ip"]
    with pytest.raises(AssertionError, match=r"To replace the secrets on the other hosts.*--limit orders1,orders2"):
        orders.play("rotate_secrets", *CONFIRMED)
    said = orders.play("rotate_secrets", *CONFIRMED, "--limit", "orders1,orders2")
    assert ("orders3 got nothing" in said, "rolling_all=orders" in said, secrets.read_text()) == (True, True, before)
    stolen.require_worthless("orders1", "orders2")
    orders.hosts["orders3"] = own
    orders.play("site")
    orders.play("rolling_restart")
    stolen.require_worthless()
    orders.check()


def test_of_two_rotations_at_once_one_counts(orders: Cluster, tmp_path: Path) -> None:
    stolen = Stolen(orders, tmp_path)
    with writing(orders, stolen):
        runs = [start(orders, controller, "rotate_secrets", *CONFIRMED) for controller in ("first", "second")]
        outputs = [finish(run, None).stdout for run in runs]
        kept = json.loads((orders.locate("orders1") / "config/cluster.secrets").read_text().splitlines()[1])
        if kept.get("pending"):  # each has disturbed the other
            assert all(run.returncode for run in runs), outputs
            orders.play("rotate_secrets")
    stolen.require_worthless()
    orders.check()


def test_a_backup_from_before_a_rotation_is_restored_up_to_5(project: Project) -> None:
    """Without TLS, only a former login opens that database."""
    site = Cluster(project, "old", "127.1.178", "5.0.11", eventstore_cluster_mode="nodes")
    site.play("site")
    former = site.login
    site.write()
    site.play("backup")
    site.play("rotate_secrets")
    site.play("restore", "-e", "backup_name=latest stop_cluster=old")
    assert [site.ask("old1", "/users/$current", login=login)[0] for login in (former, site.login)] == [401, 200]
    assert site.read_events("old1") == site.events


def test_a_clone_takes_a_backup_from_before_the_rotation_of_both_clusters(project: Project) -> None:
    fetched = project.folder / "fetched"
    given = {"eventstore_backup_fetch": str(fetched), **ATOMPUB}
    original = Cluster(project, "original", "127.1.179", "26.0.4", **given)
    staging = Cluster(project, "staging", "127.1.180", "26.0.4", eventstore_clone_of="original", **given)
    staging.variables["eventstore_users"].append({"name": "report", "generate_password": True})
    original.play("site")
    assert "user=report group=staging show=true" in staging.play("site")
    former = original.login
    original.write()
    original.play("backup")
    for site in (original, staging):
        site.play("rotate_secrets")
    original.play("backup_verify")
    assert former in (original.locate("original1") / "config/cluster.secrets").read_text()
    (backup,) = (fetched / "original").iterdir()
    options = {"backup_name": backup.name, "stop_cluster": "staging", "clone_password": former.partition(":")[2]}
    staging.play("clone", "-e", json.dumps(options))
    kept = json.loads((staging.locate("staging1") / "config/cluster.secrets").read_text().splitlines()[1])
    logins = (former, staging.login, f"report:{kept['users']['report']}")
    assert [staging.ask("staging1", "/users/$current", login=login)[0] for login in logins] == [401, 200, 200]
    assert staging.read_events("staging1") == original.events
