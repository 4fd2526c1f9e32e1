# SPDX-License-Identifier: GPL-3.0-or-later
"""A lost host of a cluster with the defaults is replaced, and its address stays shut out. Only systemd can do that."""

from __future__ import annotations

import json
import shlex
import typing as t
import uuid

import pytest

from tests.integration.hosts.rehearsed import NEEDS_HOSTS, Hosts
from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, until

pytestmark = [NEEDS_HOSTS, pytest.mark.slow]  # CI runs it before all other slow tests
VERSION, CONFIG, UNIT = "26.1.0", "/etc/eventstore", "es-cluster1-database"
LOST = "192.168.1.13"
VARIABLES = {
    "ansible_connection": "lab_machine",
    "ansible_lab_machine_directory": "/run/lab-hosts/{{ inventory_hostname }}",
    "ansible_python_interpreter": "/usr/bin/python3",
    "eventstore_version": VERSION,
    "eventstore_archive": f"/run/lab-hosts/archive/EventStore-Lab-v{VERSION}.zip",
    "eventstore_archive_checksum": "sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') }}",
    "eventstore_discovery": "seeds",
    "eventstore_database_options": {"EnableAtomPubOverHttp": True},  # for curl
}


class Cluster(Hosts):
    """The host nN has the address 192.168.1.1N."""

    def choose_hosts(self, *names: str) -> None:
        self.names = list(names)
        hosts = {name: {"eventstore_int_ip": f"192.168.1.1{name[1]}"} for name in names}
        self.put("hosts.yml", {"eventstore": {"hosts": hosts, "vars": VARIABLES}})

    def ask(self, host: str, path: str, options: str = "") -> str:
        """Send a request with the generated login and CA of the host n1."""
        self.box(f"{MACHINE} exec n1 cat {CONFIG}/certs/ca/ca.crt >/run/ca.crt")
        login = f'"$({MACHINE} exec n1 head -n 1 {CONFIG}/cluster.secrets)"'
        return self.box(
            f"curl -sm 10 --cacert /run/ca.crt -u {login} {options} https://192.168.1.1{host[1]}:2113{path} || true"
        )

    def write(self) -> str:
        event = str(uuid.uuid4())
        body = shlex.quote(json.dumps([{"eventId": event, "eventType": "placed", "data": {}}]))
        options = f"-o /dev/null -w '%{{http_code}}' -H Content-Type:application/vnd.eventstore.events+json -d {body}"
        until("a write is acknowledged", lambda: self.ask("n1", "/streams/orders", options) == "201")
        return event

    def list_denying(self) -> list[str]:
        show = f"systemctl show --value --property IPAddressDeny {UNIT}"
        return [name for name in self.names if self.run(name, show) == f"{LOST}/32"]


@pytest.fixture
def cluster() -> t.Iterator[Cluster]:
    box = Box()
    try:
        box(f"{MACHINE} create {' '.join(f'n{number}=192.168.1.1{number}' for number in (1, 2, 3, 4))}")
        box(f"python3 {ROOT}/lab/build --version={VERSION} --output=/run/lab-hosts/archive --python=/usr/bin/python3")
        made = Cluster(box)
        made.choose_hosts("n1", "n2", "n3")
        made.play("site")
        yield made
    finally:
        box.end()


def test_a_new_host_replaces_a_lost_one_which_stays_shut_out(cluster: Cluster) -> None:
    events = [cluster.write()]
    cluster.box(f"{MACHINE} destroy n3")
    until("n3 is missed", lambda: '"isAlive":false' in cluster.ask("n1", "/gossip").replace(" ", ""))
    events.append(cluster.write())

    outrank = "systemctl set-property system.slice IPAddressAllow=192.168.1.0/24"
    cluster.run("n2", outrank)
    cluster.choose_hosts("n1", "n2", "n4")
    cluster.rehearse("replace", "-e", f"lost={LOST}")
    assert cluster.list_denying() == cluster.names  # n1 and n2 have not restarted
    assert [name for name in cluster.names if f"ban-{UNIT}" in cluster.run(name, "nft list tables")] == ["n2"]
    assert [name for name in cluster.names if LOST in cluster.run(name, f"cat {CONFIG}/database.y*ml")] == []
    assert len({cluster.run(name, f"cat {CONFIG}/cluster.secrets") for name in cluster.names}) == 1
    stored = cluster.ask("n4", "/streams/orders/0/forward/9?embed=body", "-H Accept:application/json")
    assert [event for event in events if event not in stored] == []
