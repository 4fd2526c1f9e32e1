# SPDX-License-Identifier: GPL-3.0-or-later
"""A host is a machine as the soak sees it from outside: its files, its units and its power switch."""

from __future__ import annotations

import ipaddress
import re
import typing as t
from pathlib import Path

from tests.doubles.hosts.machines import Machine
from tests.faults.soak.clients import find_address
from tests.faults.soak.invariants import Undecided
from tests.faults.soak.runs import wait

BACKUP_DISK, STORE = "/mnt/share", "/srv/store"
PREPARE = f"""mkdir -p /backup {BACKUP_DISK} {STORE}
echo '{BACKUP_DISK} /backup none bind,nofail 0 0' >>/etc/fstab
systemctl daemon-reload
systemctl start backup.mount"""


class Host(Machine):
    def boot(self) -> None:
        self.start()
        self.await_boot()

    def await_boot(self) -> None:
        wait(f"{self.name} boots", self.has_booted)

    def shell(self, script: str) -> str:
        done = self.enter("sh", "-ec", script)
        if done.returncode:
            raise Undecided(f"{self.name}: {script}: {done.stderr.strip()}")
        return done.stdout.strip()

    def locate(self, path: str) -> Path:
        """Return where the soak finds a path of the running machine. Links on the way must be relative."""
        return Path(f"/proc/{(self.directory / 'pid').read_text().strip()}/root{path}")

    def read_boot_id(self) -> str:
        return (self.directory / "boot_id").read_text()

    def read_data_directory(self) -> str:
        """Return the directory that the configuration of the node names, or nothing."""
        config = self.locate("/etc/eventstore/database.yaml")
        named = re.search(r"^Db: *(\S+)", config.read_text(), re.MULTILINE) if config.exists() else None
        return named[1].strip("'\"") if named else ""

    def find_node(self) -> str:
        """Return the id and the command line of the node's process, or nothing."""
        return self.enter("pgrep", "--oldest", "-af", "config[ =]/etc/eventstore/database.yaml").stdout.strip()

    def list_open_files(self) -> str:
        node = self.find_node()
        return self.enter("ls", "-l", f"/proc/{node.split()[0]}/fd").stdout if node else ""

    def show_unit(self, unit: str) -> dict[str, str]:
        lines = self.shell(f"systemctl show -p LoadState,ActiveState,SubState,Result,ExecMainStatus,NRestarts {unit}")
        return dict(line.split("=", 1) for line in lines.splitlines())

    def was_stopped(self, unit: str, since: float) -> bool:
        """Tell whether systemd has been asked to stop a unit since then. A node can also exit by itself."""
        lines = self.shell(f"journalctl -q -o cat --since=@{since:.3f} _PID=1 UNIT={unit}.service").splitlines()
        return any(line.startswith("Stopping ") for line in lines)

    def read_journal(self, unit: str, lines: int) -> str:
        return self.enter("journalctl", "-q", "-o", "cat", "-n", str(lines), "-u", unit).stdout.strip()


def install(hosts: t.Collection[Host]) -> None:
    """Make new machines, each with a disk for backups."""
    for host in hosts:
        host.create([ipaddress.IPv4Address(find_address(host.name))])
        host.start()
    for host in hosts:
        host.await_boot()
        host.shell(PREPARE)
