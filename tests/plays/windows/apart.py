# SPDX-License-Identifier: GPL-3.0-or-later
"""The machines of examples/vendor-page as stand-ins, and a controller that shares no network stack with them.

The test and the machines get a network namespace, the controller another one; a veth pair joins the two. To the
controller, a port without a listener is silent.
"""

from __future__ import annotations

import contextlib
import ctypes
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import threading
import typing as t

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from lab.dns.server import DnsServer
from tests.doubles.windows.software import windows_archive
from tests.doubles.windows.wrappers import NSSM
from tests.integration.windows.machines import ROOT, Ansible, Windows
from tests.support import writer
from tests.support.lab_site import OPEN, curl, wait_for

NET = "192.168.1"
WAYS = ("winrm", "psrp", "ssh", "winrm", "psrp")
# What the writer, which has no user and speaks HTTP, needs of nodes of 5.x, and of later ones.
OPEN_5 = {"eventstore_database_options": {"DisableFirstLevelHttpAuthorization": True}}
OPEN_20 = {"eventstore_database_options": {"EnableAtomPubOverHttp": True}, "eventstore_tls": "insecure"}
CLONE_NEWNET = 0x40000000
# Keeps a new namespace until its input ends.
# The firewall of Windows sends no reset for a port without a listener (stealth mode, Microsoft's KB 2586744).
STEALTH = """table ip stealth { chain out { type filter hook output priority 0;
    oifname machines tcp flags & rst == rst tcp sequence 0 drop; }; }
"""
HOLDER = ("unshare", "--net", "sh", "-c", "echo; cat")


def ip(*commands: str, inside: t.Sequence[str] = ()) -> None:
    subprocess.run([*inside, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextlib.contextmanager
def networks() -> t.Iterator[list[str]]:
    """Move this process to the machines' namespace; gives the command that runs a program in the controller's."""
    libc = ctypes.CDLL(None)
    with contextlib.ExitStack() as stack:
        home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        stack.callback(os.close, home)
        if libc.unshare(CLONE_NEWNET):
            pytest.skip("only root can create network namespaces")
        stack.callback(libc.setns, home, CLONE_NEWNET)
        pipes: dict[str, t.Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        holder = stack.enter_context(subprocess.Popen(HOLDER, **pipes))
        assert holder.stdout
        holder.stdout.readline()
        inside = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        addresses = [f"address add {NET}.{last}/24 dev machines" for last in range(10, 16)]
        pair = f"link add machines type veth peer name controller netns {holder.pid}"
        ip("link set lo up", pair, *addresses, "link set machines up")
        ip("link set lo up", f"address add {NET}.2/24 dev controller", "link set controller up", inside=inside)
        if not shutil.which("nft"):
            pytest.skip("nft is missing; it is in the package nftables")
        subprocess.run(["nft", "-f", "-"], input=STEALTH, text=True, check=True)  # noqa: S607
        yield inside


class Site:
    """``variables``: of the cluster, above those of the example. ``planned``: how many machines the inventory has."""

    def __init__(self, folder: pathlib.Path, machines: dict[str, Windows], inside: list[str]) -> None:
        self.folder, self.machines, self.inside = folder, machines, inside
        self.variables: dict[str, t.Any] = {}
        self.planned = 3
        self.inventory: pathlib.Path | None = None  # in place of the example and the variables

    def plan(self, version: str) -> None:
        archive = windows_archive(self.folder, version)
        checksum = archive.with_name(f"{archive.name}.sha256").read_text().strip()
        self.variables |= {"eventstore_version": version, "eventstore_archive": str(archive)}
        self.variables["eventstore_archive_checksum"] = f"sha256:{checksum}"

    def bring_nssm(self) -> dict[str, str]:
        """The variables with which the operator brings NSSM."""
        (self.folder / "nssm.exe").write_bytes(NSSM)
        checksum = f"sha256:{hashlib.sha256(NSSM).hexdigest()}"
        return {
            "eventstore_windows_wrapper": f"{self.folder}/nssm.exe",
            "eventstore_windows_wrapper_checksum": checksum,
        }

    def play(self, playbook: str, *arguments: str, controller: str = "controller") -> tuple[int, str]:
        """The exit code, and the output in one line. Two controllers share no lock."""
        ansible = Ansible(self.folder / controller, self.inside)
        names = list(self.machines)[: self.planned]
        hosts = {name: {**OPEN, **self.machines[name].variables, **self.variables} for name in names}
        inventory = ansible.folder / "hosts.yml"
        inventory.write_text(yaml.safe_dump({"eventstore": {"hosts": hosts}}))
        path = playbook if playbook.endswith(".yml") else str(ROOT / f"playbooks/{playbook}.yml")
        sources: tuple[str, ...] = ("-i", str(ROOT / "examples/vendor-page"), "-i", str(inventory))
        if self.inventory:
            sources = ("-i", str(self.inventory))
        done = ansible.command("ansible-playbook", path, *sources, *arguments, timeout=900)
        print(playbook, *arguments, done.stdout, done.stderr, flush=True)
        assert [why for machine in self.machines.values() for why in machine.refused()] == []
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def works(self, playbook: str, *arguments: str) -> str:
        code, output = self.play(playbook, *arguments)
        assert code == 0
        return output

    def said(self, key: str) -> dict[str, str]:
        """Machine -> a value of its node's /info, of those that answer."""
        answers = {name: curl(f"http://{machine.ip}:2113/info") for name, machine in self.machines.items()}
        return {name: json.loads(body)[key] for name, (status, body) in answers.items() if status == 200}

    def versions(self) -> list[str]:
        return [".".join(version.split(".")[:3]) for version in self.said("esVersion").values()]

    def followers(self) -> list[str]:
        return [name for name, state in self.said("state").items() if state in ("slave", "follower")]

    def state(self) -> list[t.Any]:
        """All that a playbook can change, but the nodes' own data and logs."""
        return [(machine.changes(), machine.services, machine.files("C:\\")) for machine in self.machines.values()]

    @contextlib.contextmanager
    def written_to(self) -> t.Iterator[None]:
        """Write during the block; afterwards each node must have each event that was acknowledged."""
        nodes = [f"{machine.ip}:2113" for machine in list(self.machines.values())[: self.planned]]
        log, ends = self.folder / "acknowledged", threading.Event()
        with log.open("w", encoding="ascii") as stream:
            thread = threading.Thread(target=writer.append, args=(stream, nodes, lambda: ends.wait(0.1)))
            thread.start()
            try:
                yield
            finally:
                ends.set()
                thread.join()
        assert log.read_text("ascii")
        wait_for(lambda: not writer.check(log, nodes))


@contextlib.contextmanager
def site_in(folder: pathlib.Path, **settings: t.Any) -> t.Iterator[Site]:
    """Five machines, of which the example has three. ``settings``: of each machine."""
    addresses = [f"{NET}.{last}" for last in range(11, 16)]
    with contextlib.ExitStack() as stack:
        inside = stack.enter_context(networks())
        stack.enter_context(DnsServer(Endpoint(f"{NET}.10", 15353), {"cluster1.eventstore.local": addresses[:3]}))
        machines = {}
        for number, (way, address) in enumerate(zip(WAYS, addresses), start=1):
            machine = Windows(folder / f"node{number}", way, address, nameservers=[f"{NET}.10:15353"], **settings)
            machines[f"node{number}"] = stack.enter_context(machine)
        yield Site(folder, machines, inside)
