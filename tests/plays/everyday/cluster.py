# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster that all pairs share: three voters with the defaults, a client that writes, and a replica on demand."""

from __future__ import annotations

import json
import os
import re
import ssl
import typing as t
import urllib.request
from pathlib import Path

from tests.faults.soak.clients import find_address
from tests.faults.soak.cluster import WORK, Cluster
from tests.faults.soak.hosts import Host, install
from tests.faults.soak.invariants import Broken
from tests.faults.soak.runs import Gate, Run, wait
from tests.faults.soak.steps import MACHINES

CONFIG = "/etc/eventstore/database.yaml"
SECRETS = "/etc/eventstore/cluster.secrets"
REPLICA = "node4"
FIRST_VERSION = "24.10.4"  # each upgrade takes the next patch release
HANDLER = "handler"
# These shorten the refusals.
PATIENCE = ("-e", "quorum_timeout=25")
SERVICE_TIMEOUT_S = 30
_UNUSED = re.compile("eventstore_turn|.*_schedule|eventstore_backup_(send|receive)")


class Site(Cluster):
    """``victim`` is the follower that a state hits, and ``bystander`` the other one."""

    def __init__(self, collection: Path, output: Path) -> None:
        super().__init__("tls", collection, output)
        self.variables = {name: value for name, value in self.variables.items() if not _UNUSED.fullmatch(name)}
        self.variables["eventstore_service_timeout"] = SERVICE_TIMEOUT_S
        self.leader, self.victim, self.bystander = self.hosts.values()

    def deploy(self) -> None:
        WORK.mkdir()
        os.chdir(WORK)
        self._write_handler()
        self.use_version(FIRST_VERSION)
        self._install(list(self.hosts.values()))
        self.prepare("site")
        self.clients.start()

    def _install(self, hosts: t.Collection[Host]) -> None:
        install(hosts)
        for host in hosts:
            host.shell("rm -f /etc/apt/sources.list.d/*; : >/etc/apt/sources.list")

    def _write_handler(self) -> None:
        """Write the play of an operator who uses nothing of the collection but the task that restarts a node."""
        task = {"name": "Restart", "eventstore.cluster.es_service": {"name": self.unit, "state": "restarted"}}
        (WORK / "own/playbooks").mkdir(parents=True)
        (WORK / "own/collections").symlink_to(self.collection / "collections")
        play = {"hosts": "eventstore", "gather_facts": False, "tasks": [task]}
        (WORK / f"own/playbooks/{HANDLER}.yml").write_text(json.dumps([play]))

    def begin(self, playbook: str, *arguments: str, gate: Gate | None = None, operator: str = "first") -> Run:
        collection = self.collection
        self.collection = WORK / "own" if playbook == HANDLER else collection
        try:
            return super().begin(playbook, *arguments, gate=gate, operator=operator)
        finally:
            self.collection = collection

    def add_replica(self) -> Host:
        """Deploy the replica, unless it is there. It stays, so the states that need it are the last ones."""
        if REPLICA not in self.hosts:
            self.hosts[REPLICA] = Host(REPLICA)
            self._install([self.hosts[REPLICA]])
            self.members[REPLICA] = {"eventstore_role": "read_only"}
            self.prepare("site")
            self.settle()
        return self.hosts[REPLICA]

    def settle(self) -> None:
        """Wait until all nodes have every acknowledged event, and give out the parts for the next state."""
        self.await_events(1)
        expected = self.list_expected_events()
        for name in self.hosts:
            wait(f"{name} has all events", lambda name=name: expected <= self.clients.read(name), 90)
        for name in MACHINES:
            wait(f"{name} is in sync", lambda name=name: self.clients.is_in_sync(name), 90)
        self.leader = self.find_host("leader")
        self.victim, self.bystander = (self.hosts[name] for name in MACHINES if name != self.leader.name)
        self.clients.excused.clear()
        self.clients.rounds.clear()

    def is_given_up(self, name: str) -> bool:
        """Tell whether the leader lists a host's node as dead."""
        request = f"https://{find_address(self.leader.name)}:2113/gossip"
        with urllib.request.urlopen(request, context=self.clients.trust, timeout=10) as answer:
            members = json.load(answer)["members"]
        return not any(member["isAlive"] and member["httpEndPointIp"] == find_address(name) for member in members)

    def read_setting(self, host: Host, name: str) -> str:
        found = re.search(rf"^{name}: *(\S+)", host.locate(CONFIG).read_text(), re.MULTILINE)
        if not found:
            raise Broken("setup", f"{CONFIG} of {host.name} has no {name}")
        return found[1].strip("'\"")

    def identify_process(self, name: str) -> str:
        """Return a text that changes with each start of a host's node; empty if it does not run."""
        host = self.hosts[name]
        node = host.find_node() if host.runs() else ""
        return node and f"{host.read_boot_id()} {node}"

    def fetch_certificate(self, name: str) -> str:
        """Return the certificate that a node serves; empty if it does not answer."""
        try:
            return ssl.get_server_certificate((find_address(name), 2113), timeout=3)
        except OSError:
            return ""
