# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator's own plays on a cluster that was made by hand, from a package in the vendor's shape."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import yaml

from tests.doubles import certificates, packages
from tests.doubles.hosts.company import HERE, ROOT, machine, on
from tests.support.ansible_runs import ANSIBLE_COMPLAINS, PLUGINS, run_ansible
from tests.support.lab_site import changed, curl, wait_for
from tests.support.watcher import Watcher, Writer, trusting

PROJECT = Path("/run/project")
ADDRESSES = {f"node{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
CLUSTER_DNS = "orders.example.test"
FAILING = "/etc/systemd/system/kurrentdb.service.d/failing.conf"

Options = t.Callable[[str, str], dict[str, object]]


class Cluster:
    """Installs and starts the nodes. ``options`` gives those of a host and its address, beyond the usual ones."""

    collections = ROOT / "collections"
    callback_plugins: Path | None = PLUGINS

    def __init__(self, version: str, options: Options = lambda _host, _ip: {}, *, size: int = 3) -> None:
        self.shape, self.is_legacy = packages.shape(version), version.startswith("5.")
        self.hosts = dict(list(ADDRESSES.items())[:size])
        self.name, self.folder = self.shape.name, f"/etc/{self.shape.name}"
        self.nodes = [f"{ip}:2113" for ip in self.hosts.values()]
        machine("create", *(f"{host}={ip}" for host, ip in self.hosts.items()))
        records = [f"{host}.example.test={ip}" for host, ip in self.hosts.items()]
        machine("dns", *records, f"{CLUSTER_DNS}={','.join(self.hosts.values())}")
        self._make_project()
        package = packages.build(PROJECT / "files", version=version)
        for host, ip in self.hosts.items():
            self.put(host, "/root/node.deb", package.read_bytes())
            on(host, "dpkg --install /root/node.deb")
            chosen = {**self._list_usual_options(ip), **options(host, ip)}
            lines = [f"{name}: {json.dumps(value)}\n" for name, value in chosen.items() if value is not None]
            self.put(host, self.shape.config, "".join(lines).encode())
            self.give_certificate(host, ip, f"{host}.example.test")

    def _make_project(self) -> None:
        shutil.copytree(ROOT / "examples/own_playbooks", PROJECT)
        (PROJECT / "ca.crt").write_bytes(certificates.authority().certificate_pem)
        connection = {
            "ansible_connection": "lab_machine",
            "ansible_lab_machine_directory": "/run/lab-hosts/{{ inventory_hostname }}",
            "ansible_python_interpreter": "/usr/bin/python3",
            "ansible_become": False,  # the connection is root's, and the hosts have no sudo
        }
        hosts = {host: {"ansible_host": ip} for host, ip in self.hosts.items()}
        (PROJECT / "hosts.json").write_text(json.dumps({"eventstore": {"hosts": hosts, "vars": connection}}))

    def _list_usual_options(self, ip: str) -> dict[str, object]:
        port = 2112 if self.is_legacy else 2113
        seeds = [f"{other}:{port}" for other in self.hosts.values() if other != ip] or None
        usual = {"ClusterSize": len(self.hosts), "DiscoverViaDns": False, "GossipSeed": seeds}
        if self.is_legacy:
            return {**usual, "IntIp": ip, "ExtIp": ip}
        files = {"CertificateFile": "node.crt", "CertificatePrivateKeyFile": "node.key"}
        files["TrustedRootCertificatesPath"] = "ca"
        paths = {option: f"{self.folder}/{name}" for option, name in files.items()}
        return {**usual, **paths, "NodeIp": ip, "ReplicationIp": ip, "EnableAtomPubOverHttp": True}

    def put(self, host: str, path: str, content: bytes) -> None:
        script = f"mkdir -p {os.path.dirname(path)}; cat >{path}"
        subprocess.run([HERE / "machine", "exec", host, "sh", "-ec", script], input=content, check=True)

    def give_certificate(self, host: str, *names: str, **how: t.Any) -> None:
        pair = certificates.leaf(*names, key=certificates.rsa_key(), **how)
        self.put(host, f"{self.folder}/node.crt", pair.certificate_pem)
        self.put(host, f"{self.folder}/node.key", pair.key_pem())
        self.put(host, f"{self.folder}/ca/ca.crt", certificates.authority().certificate_pem)

    def on_all(self, script: str) -> list[str]:
        return [on(host, script) for host in self.hosts]

    def start(self) -> None:
        self.on_all(f"systemctl daemon-reload; systemctl enable --quiet --now {self.name}")
        wait_for(self.is_whole, 120)

    def ask(self, node: str, path: str) -> t.Any:
        scheme = "http" if self.is_legacy else "https"
        user = () if path == "/info" or self.is_legacy else ("--user", "admin:changeit")
        status, body = curl(f"{scheme}://{node}{path}", "--insecure", "-H", "Accept: application/json", *user)
        return json.loads(body) if status == 200 else {}

    def list_states(self) -> list[str]:
        states = (self.ask(node, "/info").get("state", "down") for node in self.nodes)
        return [{"master": "leader", "slave": "follower"}.get(state, state) for state in states]

    def is_whole(self) -> bool:
        return sorted(self.list_states()) == [*["follower"] * (len(self.hosts) - 1), "leader"]

    def find_leader(self) -> str:
        return list(self.hosts)[self.list_states().index("leader")]

    def read_epoch(self) -> int:
        leader = f"{self.hosts[self.find_leader()]}:2113"
        wait_for(lambda: self.ask(leader, "/gossip"), 60)  # admin exists a moment after the first election
        return max(member["epochNumber"] for member in self.ask(leader, "/gossip")["members"])

    def list_starts(self) -> set[str]:
        return set(self.on_all(f"systemctl show --value --property InvocationID {self.name}"))

    def list_files(self) -> list[str]:
        """Describe the units with their checksums, the names beside the configuration, and the directory in /run."""
        units = "find /etc/systemd/system /usr/lib/systemd/system -type f | sort | xargs sha256sum | sha256sum"
        return self.on_all(f"{units}; ls -A {self.folder}; stat --format=%U /run/{self.name}")

    def execute(self, *argv: str, status: int = 0) -> str:
        environment = {
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
            "HOME": str(PROJECT),
            "LANG": "C.UTF-8",
            "ANSIBLE_CALLBACK_PLUGINS": self.callback_plugins,
            "ANSIBLE_CONFIG": None,
            "ANSIBLE_PIPELINING": "1",
            "ANSIBLE_COLLECTIONS_PATH": str(self.collections),
            "ANSIBLE_CONNECTION_PLUGINS": str(HERE / "connection_plugins"),
        }
        done = run_ansible(*argv, "-i", "hosts.json", cwd=PROJECT, environment=environment, inherit=False)
        said = done.stdout + done.stderr
        print(said, flush=True)
        assert done.returncode == status, argv
        assert not ANSIBLE_COMPLAINS.search(said)
        return said

    def play(self, *tasks: dict[str, t.Any], hosts: str = "eventstore", check: bool = False, status: int = 0) -> str:
        (PROJECT / "own.yml").write_text(yaml.safe_dump([{"hosts": hosts, "gather_facts": False, "tasks": [*tasks]}]))
        return self.execute("ansible-playbook", "own.yml", *["--check"] * check, status=status)

    def make_task(self, state: str, **more: object) -> dict[str, t.Any]:
        return {"eventstore.cluster.es_service": {"name": self.name, "state": state, **more}}

    @contextlib.contextmanager
    def under_writes(self) -> t.Iterator[None]:
        """Require that the block restarts every node, never two at once, and that it loses no write and no file."""
        tls = None if self.is_legacy else trusting(PROJECT)
        if tls:
            tls.check_hostname = False
        files, starts = self.list_files(), self.list_starts()
        writer = Writer(self.nodes, tls, pause_s=0.2)
        with writer, Watcher(self.nodes, tls, pause_s=0.2) as watcher:
            yield
        assert watcher.worst == 1
        assert starts.isdisjoint(self.list_starts())
        assert self.list_files() == files
        assert self.is_whole()
        assert len(writer.acknowledged) > 10
        wait_for(lambda: not any(map(writer.lost, self.nodes)), 30)

    def restart_all(self) -> None:
        epoch, leader = self.read_epoch(), self.find_leader()
        with self.under_writes():
            said = self.play(self.make_task("restarted"))
        assert re.findall(r"(node\d): \S+ was caught up", said)[-1] == leader
        assert "WARNING" not in said
        if not self.is_legacy:
            assert self.read_epoch() == epoch + 1

    def require_refusal(self, reason: str, task: dict[str, t.Any] | None = None) -> None:
        before = self.list_starts(), self.read_epoch(), self.list_files()
        assert reason in self.play(task or self.make_task("restarted"), hosts=self.find_leader(), status=2)
        assert (self.list_starts(), self.read_epoch(), self.list_files()) == before


def with_the_plays_of_the_manual() -> None:
    cluster = Cluster("26.0.3")
    for host in cluster.hosts:
        tuning = b"[Service]\nEnvironment=DOTNET_gcServer=0\nLimitNOFILE=4000\n"
        cluster.put(host, "/etc/systemd/system/kurrentdb.service.d/10-tuning.conf", tuning)
    cluster.start()
    refuse_rejected_certificates(cluster)
    epoch = cluster.read_epoch()
    with cluster.under_writes():
        said = cluster.execute("ansible-playbook", "set_an_option.yml")
    assert "WARNING" not in said
    assert "waiting for another stop" not in said
    assert said.count("is the leader in place of") == 1
    assert cluster.read_epoch() == epoch + 1
    for node in cluster.nodes:
        options = {option["name"]: option["value"] for option in cluster.ask(node, "/info/options")}
        assert options["StatsPeriodSec"] == "60"

    packages.build(PROJECT / "files", version="26.0.4")
    with cluster.under_writes():
        assert "WARNING" not in cluster.execute("ansible-playbook", "upgrade_the_package.yml")
    assert all(cluster.ask(node, "/info")["esVersion"].startswith("26.0.4") for node in cluster.nodes)
    assert set(changed(cluster.execute("ansible-playbook", "upgrade_the_package.yml")).values()) == {0}
    fail_one_start(cluster)


def refuse_rejected_certificates(cluster: Cluster) -> None:
    """Give each certificate its host's name as the common name. Leave a sound renewal for the next restart."""
    for host, ip in cluster.hosts.items():
        cluster.give_certificate(host, ip, common_name=host)
    cluster.require_refusal("certificate-denied")
    said = cluster.play(cluster.make_task("reloaded"), status=2)
    assert "would expect the common name" in said
    assert set(changed(said).values()) == {0}
    for host, ip in cluster.hosts.items():
        cluster.give_certificate(host, ip)


def fail_one_start(cluster: Cluster) -> None:
    """Give all hosts a change that fails only at the start. One node is down afterwards."""
    for host in cluster.hosts:
        cluster.put(host, FAILING, b"[Service]\nRestart=no\nExecStartPre=/bin/false\n")
    starts, epoch = cluster.list_starts(), cluster.read_epoch()
    said = cluster.play(cluster.make_task("restarted"), status=2)
    states = cluster.list_states()
    assert sorted(states) == ["down", "follower", "leader"]
    failed = list(cluster.hosts)[states.index("down")]
    spared = re.findall(rf"fatal: \[(node\d)\].*because kurrentdb on {failed} failed to start", said)
    assert {failed, *spared} == set(cluster.hosts)
    assert (len(starts & cluster.list_starts()), cluster.read_epoch()) == (2, epoch)


def with_a_failed_start() -> None:
    cluster = Cluster("26.0.3")
    cluster.start()
    starts = cluster.list_starts()
    fail_one_start(cluster)
    assert "RUNNING HANDLER" not in cluster.execute("ansible-playbook", "finish_restarts.yml", status=2)
    cluster.on_all(f"sed -i s/false/true/ {FAILING}")
    cluster.execute("ansible-playbook", "finish_restarts.yml")
    assert cluster.is_whole()
    assert starts.isdisjoint(cluster.list_starts())
    assert set(changed(cluster.execute("ansible-playbook", "finish_restarts.yml")).values()) == {0}


def with_wrong_seeds() -> None:
    """The advice of a refusal works without any variable, and the handler repairs a cluster that has no leader."""
    cluster = Cluster("26.0.3", lambda *_host: {"StreamExistenceFilterSize": 0})  # status fails with that filter
    cluster.on_all(f"sed -i /GossipSeed/s/:2113/:2119/g {cluster.shape.config}; systemctl start kurrentdb")
    wait_for(lambda: "down" not in cluster.list_states(), 120)
    cluster.on_all(f"sed -i s/:2119/:2113/g {cluster.shape.config}")
    said = cluster.play(cluster.make_task("stopped"), hosts="node1", check=True, status=2)
    assert "stop_cluster" not in said
    assert '"has_quorum": false' in cluster.execute(*shlex.split(re.findall(r"`(ansible .*?)`", said)[0]))
    option = yaml.safe_load(re.findall(r"add (cluster: \{.*?\})", said)[0])
    cluster.play(cluster.make_task("stopped", **option), hosts="node1", check=True)
    cluster.play(cluster.make_task("restarted"))
    assert cluster.is_whole()
    cluster.execute("ansible-playbook", "eventstore.cluster.adopt")
    keeps_password = ("-e", "eventstore_admin_password=changeit")
    cluster.execute("ansible-playbook", "eventstore.cluster.status", "-i", "adopted.yml", *keeps_password)


def with_a_consumer_that_hangs() -> None:
    cluster = Cluster("23.10.8")
    cluster.start()
    url = f"https://{cluster.hosts[cluster.find_leader()]}:2113/lab/subscriptions/orders/mail"
    request = ("--insecure", "--user", "admin:changeit", "-X", "PUT", "--data", '{"connected": 3, "hanging": 1}')
    wait_for(lambda: curl(url, *request)[0] == 200, 60)
    said = cluster.play(cluster.make_task("restarted"), hosts=cluster.find_leader())
    assert "2 of 3 consumers of orders::mail have reconnected" in " ".join(said.split())


def with_names_and_closed_gossip() -> None:
    """The nodes listen on all addresses, tell clients other ones, and have their size in a JSON file."""

    def options(host: str, _ip: str) -> dict[str, object]:
        return {
            **dict.fromkeys(("NodeIp", "ReplicationIp"), "0.0.0.0"),
            **dict.fromkeys(("NodeHostAdvertiseAs", "ReplicationHostAdvertiseAs"), f"{host}.example.test"),
            "AdvertiseHostToClientAs": f"{host}.invalid",
            "AdvertiseNodePortToClientAs": 443,
            "OverrideAnonymousEndpointAccessForGossip": False,
            "ClusterSize": None,
        }

    cluster = Cluster("24.10.14", options)
    for host in cluster.hosts:
        cluster.put(host, "/etc/eventstore/config/size.json", b'{"EventStore": {"ClusterSize": 3}}')
    cluster.start()
    cluster.restart_all()
    leader = cluster.find_leader()
    facts = {"eventstore.cluster.es_gossip_facts": {"until": "quorum"}}
    said = cluster.play(facts, {"ansible.builtin.debug": {"msg": "led by {{ ansible_facts.es_gossip.master.host }}"}})
    assert said.count(f"led by {leader}") == 3

    follower = next(host for host in cluster.hosts if host != leader)
    on(follower, "systemctl stop eventstore")
    cluster.require_refusal("no-majority", cluster.make_task("restarted", cluster={"wait": 1}))
    assert f"led by {leader}" in cluster.play(
        facts, {"ansible.builtin.debug": {"msg": "led by {{ ansible_facts.es_gossip.master.host }}"}}, hosts=follower
    )
    cluster.play(cluster.make_task("restarted"), hosts=follower)
    assert cluster.is_whole()


def with_dns_and_a_start_script() -> None:
    """The certificates name only the cluster. A script starts the node, and another unit depends on it."""
    cluster = Cluster(
        "24.10.14", lambda *_host: {"DiscoverViaDns": True, "ClusterDns": CLUSTER_DNS, "GossipSeed": None}
    )
    script = b'#!/bin/sh\n. /etc/default/orders\nexport EVENTSTORE_DB=$DATA\n/usr/bin/eventstored "$@"\n'
    unit = b"[Service]\nExecStart=\nExecStart=/bin/sh /etc/eventstore/start --stats-period-sec 99\n"
    for host in cluster.hosts:
        cluster.give_certificate(host, CLUSTER_DNS)
        cluster.put(host, "/etc/eventstore/start", script)
        cluster.put(host, "/etc/default/orders", b"DATA=/var/lib/eventstore/orders\n")
        cluster.put(host, "/etc/systemd/system/eventstore.service.d/override.conf", unit)
        agent = b"[Unit]\nRequires=eventstore.service\n[Service]\nExecStart=/bin/sleep infinity\n"
        cluster.put(host, "/etc/systemd/system/agent.service", agent)
    cluster.start()
    cluster.on_all("systemctl start agent")
    cluster.restart_all()
    cluster.on_all("systemctl is-active agent")

    starts = cluster.list_starts()
    cluster.execute(
        "ansible", "eventstore", "-m", "eventstore.cluster.es_service", "-a", "name=eventstore state=reloaded"
    )
    assert cluster.list_starts() == starts
    cluster.on_all("echo DATA=/var/lib/eventstore/other >/etc/default/orders")
    cluster.require_refusal("its data are in /var/lib/eventstore/orders")


def with_mistakes() -> None:
    cluster = Cluster("24.10.14")
    cluster.start()
    config = cluster.shape.config
    cluster.on_all(f"cp {config} /root/good.conf")
    for mistake, reason in (
        (f"sed -i -e /ClusterSize/d -e /GossipSeed/d {config}", "cluster of one"),
        (f"echo 'NodePort: 2114' >>{config}", "would come back as"),
        (f"echo 'StatsPeriodSek: 5' >>{config}", "StatsPeriodSek"),
        (f"sed -i s/node.crt/missing.crt/ {config}", "missing.crt"),
        ("chmod 600 /etc/eventstore/node.key", "the account eventstore cannot read /etc/eventstore/node.key"),
    ):
        cluster.on_all(mistake)
        cluster.require_refusal(reason)
        cluster.on_all(f"cat /root/good.conf >{config}; chmod 644 /etc/eventstore/node.key")
    cluster.require_refusal("Set name: eventstore", cluster.make_task("stopped", name="kurrentdb"))
    cluster.require_refusal("Set name: eventstore", cluster.make_task("stopped", name="kurrentdb", kind="database"))
    starts = cluster.list_starts()
    assert set(changed(cluster.play(cluster.make_task("restarted"), check=True)).values()) == {1}
    assert cluster.list_starts() == starts

    # A node keeps exiting after a mistake, which is then corrected.
    follower = next(host for host in cluster.hosts if host != cluster.find_leader())
    on(follower, f"echo 'StatsPeriodSek: 5' >>{config}; systemctl restart eventstore")
    wait_for(lambda: "down" in cluster.list_states(), 30)
    on(follower, f"cat /root/good.conf >{config}")
    cluster.play(cluster.make_task("restarted", name="eventstore.service"), hosts=follower)
    assert cluster.is_whole()

    cluster.play(cluster.make_task("stopped", cluster={"override": "eventstore"}))
    assert set(cluster.list_states()) == {"down"}
    cluster.play(cluster.make_task("started"))
    assert cluster.is_whole()


def with_version_5() -> None:
    cluster = Cluster("5.0.11")
    cluster.start()
    cluster.on_all(f"echo 'StatsPeriodSec: 60' >>{cluster.shape.config}")
    cluster.restart_all()


def with_a_single_node(version: str) -> None:
    cluster = Cluster(version, size=1)
    cluster.start()
    cluster.on_all(f"echo 'StatsPeriodSec: 60' >>{cluster.shape.config}")
    starts = cluster.list_starts()
    assert "WARNING" not in cluster.play(cluster.make_task("restarted"))
    assert cluster.list_starts() != starts
    wait_for(cluster.is_whole, 60)
    for state, changes in (("stopped", 1), ("stopped", 0), ("started", 1), ("started", 0)):
        assert changed(cluster.play(cluster.make_task(state))) == {"node1": changes}


STORIES: dict[str, t.Callable[[], None]] = {
    "manual": with_the_plays_of_the_manual,
    "names": with_names_and_closed_gossip,
    "script": with_dns_and_a_start_script,
    "mistakes": with_mistakes,
    "failed-start": with_a_failed_start,
    "seeds": with_wrong_seeds,
    "consumer": with_a_consumer_that_hangs,
    "5.0": with_version_5,
    "single-5.0": lambda: with_a_single_node("5.0.11"),
    "single-26.1": lambda: with_a_single_node("26.1.0"),
}

if __name__ == "__main__":
    STORIES[sys.argv[1]]()
