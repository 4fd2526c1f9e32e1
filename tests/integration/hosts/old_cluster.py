# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that was installed by hand leaves its old version by the routes of migrate.rst, and goes back."""

from __future__ import annotations

import hashlib
import json
import re
import subprocess
import sys
import typing as t
import uuid

import yaml

from tests.doubles import packages
from tests.doubles.hosts.company import HERE, machine, on
from tests.integration.hosts.existing_cluster import PROJECT, Cluster
from tests.support.lab_site import curl, wait_for

OLD, STATION, NEW = "21.10.11", "23.10.8", "26.0.3"
NEW_HOSTS = {f"node{number}": f"192.168.1.1{number}" for number in (4, 5, 6)}
LOGIN = ("--user", "admin:changeit")  # the default, without which 5.0 serves no stream
CONFIRMED = "stop_cluster=orders"


class OldCluster(Cluster):
    """Installs the nodes without TLS, writes the event ``old``, and takes the cluster over."""

    def __init__(self, version: str = OLD, size: int = 3) -> None:
        super().__init__(version, size=size)
        self.start()
        self.append("old")
        self.group = json.loads((PROJECT / "hosts.json").read_text())["eventstore"]
        self.connection = self.group["vars"]
        self.run("adopt", f"adopt_inventory={PROJECT}/orders.yml")
        self.group = yaml.safe_load((PROJECT / "orders.yml").read_text())["eventstore"]
        self.group["vars"] |= self.connection
        self.run("take_over", *[CONFIRMED] * (size == 1))

    def _list_usual_options(self, ip: str) -> dict[str, object]:
        usual = super()._list_usual_options(ip)
        if self.is_legacy:
            return usual
        cluster = {name: usual[name] for name in ("ClusterSize", "DiscoverViaDns", "GossipSeed")}
        clients = {"Insecure": True, "EnableAtomPubOverHttp": True, "EnableExternalTcp": True}
        return {**cluster, **clients, "IntIp": ip, "ExtIp": ip, "IntTcpHeartbeatTimeout": 2500, "PrepareCount": 2}

    def give_certificate(self, *_names: str, **_how: t.Any) -> None:
        """These nodes need none."""

    def ask(self, node: str, path: str) -> t.Any:
        status, body = curl(
            f"http://{node}{path}", "-H", "Accept: application/json", *(() if path == "/info" else LOGIN)
        )
        return json.loads(body) if status == 200 else {}

    def append(self, name: str) -> None:
        body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": name, "data": {}}])
        request = ("-H", "Content-Type: application/vnd.eventstore.events+json", "--data", body, *LOGIN)
        wait_for(lambda: curl(f"http://{self.hosts[self.find_leader()]}:2113/streams/orders", *request)[0] == 201, 30)

    def run(self, playbook: str, *options: str) -> str:
        """Run a playbook with the inventory in ``group``. An option without dashes is a variable."""
        (PROJECT / "hosts.json").write_text(json.dumps({"eventstore": self.group}))
        words = [option if option.startswith("--") else f"--extra-vars={option}" for option in options]
        return self.execute("ansible-playbook", f"eventstore.cluster.{playbook}", *words)

    def choose_version(self, version: str) -> None:
        package = packages.build(PROJECT / "files", version=version)
        self.group["vars"] |= {"eventstore_version": version, "eventstore_archive": str(package)}
        self.group["vars"]["eventstore_archive_checksum"] = f"sha256:{hashlib.sha256(package.read_bytes()).hexdigest()}"

    def require(self, version: str, *events: str, nodes: t.Sequence[str] = ()) -> None:
        for node in nodes or self.nodes:
            assert self.ask(node, "/info")["esVersion"].startswith(version)
            entries = self.ask(node, "/streams/orders/0/forward/10?embed=body")["entries"]
            assert {entry["eventType"] for entry in entries} == set(events)

    def go_back(self, version: str, backup: str) -> None:
        """Run the three commands that the upgrade prints. The inventory keeps the settings of the new version."""
        running = self.group["vars"]["eventstore_version"]
        self.choose_version(version)
        typed = (f"preflight_last_version={version}", backup, CONFIRMED)
        assert "is not known to be an option" not in self.run("restore", *typed, "--check")
        self.run("stop", f"eventstore_version={running}", CONFIRMED)
        self.run("restore", *typed)
        assert self.is_whole()
        self.require(version, "old")


def name_backup(output: str) -> str:
    return "backup_name=" + re.findall(r"\d{8}T\d{6}Z-[\w-]+", output)[-1]


def upgrade_in_place() -> None:
    cluster = OldCluster()
    variables, backup = cluster.group["vars"], name_backup(cluster.run("backup"))
    cluster.append("new")
    cluster.choose_version(STATION)
    variables["eventstore_environment"] = {"EVENTSTORE_TELEMETRY_OPTOUT": "true"}
    assert "a switchover with" in cluster.run("rolling_upgrade", f"upgrade_accept={STATION}")
    cluster.choose_version(NEW)
    del variables["eventstore_database_options"]["EnableExternalTcp"]
    assert "a switchover with" in cluster.run("rolling_upgrade", f"upgrade_accept={NEW}")
    cluster.require(NEW, "old", "new")
    cluster.go_back(OLD, backup)


def return_to_version_5() -> None:
    cluster = OldCluster("5.0.11")
    backup = name_backup(cluster.run("backup"))
    cluster.choose_version("20.10.6")
    cluster.group["vars"] |= {
        "eventstore_tls": "insecure",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    }
    cluster.run("full_stop_upgrade", "upgrade_accept=20.10.6", CONFIRMED)
    cluster.append("new")
    cluster.go_back("5.0.11", backup)


def replicate_to_new_hosts() -> None:
    cluster = OldCluster()
    hosts = cluster.group["hosts"]
    machine("create", *(f"{host}={ip}" for host, ip in NEW_HOSTS.items()))
    cluster.choose_version(OLD)
    hosts |= {host: {"ansible_host": ip, "eventstore_role": "read_only"} for host, ip in NEW_HOSTS.items()}
    cluster.run("scale")
    cluster.append("new")
    for old, new in zip(cluster.hosts, NEW_HOSTS):
        hosts[old]["eventstore_role"] = hosts[new].pop("eventstore_role")
    cluster.run("promote")
    for old in cluster.hosts:
        hosts[old]["eventstore_leaving"] = True
    cluster.run("scale")
    assert set(cluster.list_states()) == {"down"}
    cluster.require(OLD, "old", "new", nodes=[f"{ip}:2113" for ip in NEW_HOSTS.values()])


def copy_to_a_new_host() -> None:
    cluster, ip = OldCluster(size=1), NEW_HOSTS["node4"]
    assert NEW in cluster.run("upgrade_plan", f"upgrade_to={NEW}")
    cluster.run("stop", CONFIRMED)
    machine("create", f"node4={ip}")
    copy = subprocess.check_output([HERE / "machine", "exec", "node1", "tar", "-cC", "/var/lib/eventstore", "."])
    cluster.put("node4", "/srv/copy.tar", copy)
    on("node4", "mkdir /srv/copy; tar -xf /srv/copy.tar -C /srv/copy")
    variables = {"eventstore_cluster_name": "orders26", "eventstore_tls": "insecure", **cluster.connection}
    variables |= {"eventstore_discovery": "seeds", "eventstore_database_options": {"EnableAtomPubOverHttp": True}}
    cluster.group = {"hosts": {"node4": {"ansible_host": ip}}, "vars": variables}
    cluster.choose_version(NEW)
    cluster.run("site")
    backup = name_backup(cluster.run("backup_import", "--limit=node4", "import_path=/srv/copy"))
    cluster.run("restore", backup, "stop_cluster=orders26")
    cluster.require(NEW, "old", nodes=[f"{ip}:2113"])


STORIES: dict[str, t.Callable[[], None]] = {
    "in-place": upgrade_in_place,
    "back-to-5": return_to_version_5,
    "replicas": replicate_to_new_hosts,
    "copy": copy_to_a_new_host,
}

if __name__ == "__main__":
    STORIES[sys.argv[1]]()
