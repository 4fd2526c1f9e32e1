# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks keep the replication port of 5.0 closed, from a cluster of 2.12.0 to its removal."""

from __future__ import annotations

import json
import shlex
import typing as t

import pytest

from tests.integration.hosts import test_hosts
from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, until
from tests.support import releases
from tests.support.lab_site import OPEN

pytestmark = test_hosts.pytestmark
PREVIOUS, EARLIER_TREE = "2.12.0", "/run/earlier"  # the last release that left the port open
UNIT, TABLE = "firewall-es-cluster1.service", "table inet eventstore-es-cluster1"
VARIABLES = {
    "ansible_connection": "lab_machine",
    "ansible_lab_machine_directory": "/run/lab-hosts/{{ inventory_hostname }}",
    "ansible_python_interpreter": "/usr/bin/python3",
    "eventstore_version": "5.0.11",
    **OPEN,
    "eventstore_archive": "/run/lab-hosts/archive/EventStore-Lab-v{{ eventstore_version }}.zip",
    "eventstore_archive_checksum": "sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') }}",
    "eventstore_discovery": "seeds",
}


class Cluster:
    """The hosts n1 to n4 have the addresses 192.168.1.11 to 14. At first, n4 is a stranger."""

    def __init__(self, box: Box) -> None:
        self.box, self.members, self.variables = box, [1, 2, 3], dict[str, object](VARIABLES)

    def run(self, number: int, command: str) -> str:
        return self.box(f"{MACHINE} exec n{number} sh -c {shlex.quote(command)}")

    def build(self, version: str) -> None:
        self.box(
            f"python3 {ROOT}/lab/build --version={version} --output=/run/lab-hosts/archive --python=/usr/bin/python3"
        )

    def play(self, arguments: str, *, tree: object = ROOT, fails: bool = False) -> str:
        hosts = {f"n{number}": {"eventstore_int_ip": f"192.168.1.1{number}"} for number in self.members}
        inventory = json.dumps({"eventstore": {"hosts": hosts, "vars": self.variables}})
        output = self.box(
            f"cd /run && echo {shlex.quote(inventory)} >hosts.json && {'! ' * fails}ANSIBLE_PIPELINING=1 NO_COLOR=1 "
            f"ANSIBLE_COLLECTIONS_PATH={tree}/collections "
            f"ANSIBLE_CONNECTION_PLUGINS={ROOT}/tests/doubles/hosts/connection_plugins "
            f"ansible-playbook -i hosts.json eventstore.cluster.{arguments}"
        )
        return " ".join(output.split())

    def reaches(self, source: int, target: int) -> bool:
        return not self.run(source, f"bash -c 'exec 3<>/dev/tcp/192.168.1.1{target}/1112' 2>/dev/null || echo no")

    def list_protected(self) -> list[int]:
        return [number for number in self.members if TABLE in self.run(number, "nft list tables")]

    def list_processes(self) -> list[str]:
        return [self.run(number, "cat /sys/fs/cgroup/system.slice/es-*/cgroup.procs") for number in self.members]


@pytest.fixture
def cluster() -> t.Iterator[Cluster]:
    box = Box()
    try:
        box(f"{MACHINE} create {' '.join(f'n{number}=192.168.1.1{number}' for number in range(1, 5))}")
        made = Cluster(box)
        made.build("5.0.11")
        yield made
    finally:
        box.end()


def test_a_cluster_of_an_earlier_release_gets_the_table_while_it_runs_and_keeps_it(cluster: Cluster) -> None:
    releases.read_files(PREVIOUS, "galaxy.yml")  # skips the test in a shallow clone
    archive = (
        f"git -C {ROOT} archive {releases.COMMITS[PREVIOUS]} collections {' '.join(releases.list_parts(PREVIOUS))}"
    )
    cluster.box(f"mkdir {EARLIER_TREE} && {archive} | tar -x -C {EARLIER_TREE}")
    # n2 connects from another address than it listens on.
    cluster.run(2, "ip address add 192.168.1.22/24 dev eth0; ip route replace 192.168.1.0/24 dev eth0 src 192.168.1.22")
    cluster.play("site", tree=EARLIER_TREE)
    assert cluster.reaches(4, 1)
    processes = cluster.list_processes()

    cluster.run(3, "mv /usr/sbin/nft /root; echo >/etc/apt/sources.list; dpkg --remove nftables")
    told = cluster.play("site", fails=True)
    assert "no-nftables: n3" in told
    assert "eventstore_firewall_peers" in told
    cluster.run(3, "mv /root/nft /usr/sbin")
    assert cluster.list_protected() == []

    body = '[{"eventId": "\'$(cat /proc/sys/kernel/random/uuid)\'", "eventType": "placed", "data": {}}]'
    append = (
        "curl -sL --location-trusted -u admin:changeit -m 30 -o /dev/null -w '%{http_code}\\n' "
        f"-H Content-Type:application/vnd.eventstore.events+json -d '{body}' http://192.168.1.12:2113/streams/orders"
    )
    cluster.box(f"(until [ -e /run/enough ]; do {append}; sleep 0.2; done; mv /run/codes /run/all) >/run/codes 2>&1 &")
    cluster.play("site")
    cluster.box("touch /run/enough; until [ -e /run/all ]; do sleep 0.1; done")
    assert cluster.box("sort -u /run/all") == "201"
    assert cluster.list_processes() == processes
    assert [cluster.reaches(2, 1), cluster.reaches(2, 3), cluster.reaches(1, 2)] == [True] * 3
    assert not any(cluster.reaches(4, number) for number in cluster.members)

    for verb in ("start", "restart", "reload", "stop"):  # each flushes all tables
        cluster.run(1, f"systemctl {verb} nftables")
        until("systemd is idle", lambda: not cluster.run(1, "systemctl list-jobs --no-legend"))
        assert cluster.list_protected() == [1, 2, 3]
    cluster.run(2, "nft flush ruleset")
    assert "n2: the firewall for its replication port is not in force" in cluster.play("status", fails=True)
    assert cluster.play("site").count("changed=0") == 2
    cluster.box(f"{MACHINE} stop n1 && {MACHINE} start n1")
    until("the node listens", lambda: cluster.reaches(2, 1))
    assert not any(cluster.reaches(4, number) for number in cluster.members)

    cluster.play("remove -e stop_cluster=cluster1")
    assert cluster.list_protected() == []
    assert cluster.run(1, f"find /etc/systemd -name {UNIT}") == ""


def test_replace_admits_the_new_host_and_an_upgrade_removes_the_table(cluster: Cluster) -> None:
    cluster.variables["eventstore_cluster_mode"] = "nodes"
    assert UNIT in cluster.play("site --check --diff")
    assert cluster.list_protected() == []
    cluster.play("site")
    assert not cluster.reaches(4, 1)
    cluster.box(f"{MACHINE} destroy n3")
    cluster.members = [1, 2, 4]
    gossip = "curl -s -H Accept:application/json http://192.168.1.11:2113/gossip"

    def has_settled() -> bool:
        members = json.loads(cluster.box(gossip))["members"]
        return sorted(member["state"] for member in members if member["isAlive"]) == ["Master", "Slave"]

    until("the others have a leader", has_settled)
    cluster.play("replace -e lost=192.168.1.13")
    assert cluster.list_protected() == [1, 2, 4]
    assert [cluster.reaches(4, 1), cluster.reaches(4, 2), cluster.reaches(1, 4)] == [True] * 3
    assert "192.168.1.13" not in cluster.run(1, "nft list ruleset")

    cluster.build("20.10.6")
    cluster.variables.update(eventstore_version="20.10.6", eventstore_tls="insecure")
    cluster.play("full_stop_upgrade -e stop_cluster=cluster1 -e upgrade_accept=20.10.6")
    assert cluster.list_protected() == []
