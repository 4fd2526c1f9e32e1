# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster of a soak: machines, inventory and clients, and all that the soak remembers about them."""

from __future__ import annotations

import itertools
import json
import os
import time
import typing as t
from pathlib import Path

from lab.archive import build
from tests.faults.soak import logs
from tests.faults.soak.clients import Clients, find_address
from tests.faults.soak.hosts import BACKUP_DISK, STORE, Host, install
from tests.faults.soak.invariants import Backup, Finding, Undecided
from tests.faults.soak.runs import Gate, Run, wait
from tests.faults.soak.steps import MACHINES
from tests.support.advice import Command
from tests.support.logins import Login

NAME = "orders"
DATA_DISK = "/var/lib/eventstore"
WORK = Path("/run/soak")
SECRET = "soak-store-password"  # noqa: S105 -- of no store
# The stand-in starts without the link /usr/bin/python3, as a server starts without Python.
PYTHON = str(Path("/usr/bin/python3").resolve())
NEVER = "2099-01-01 02:30"  # the soak starts the jobs itself
# Each upgrade takes the next one, and --each-task makes seven upgrades.
VERSIONS = {
    "managers": ("5.0.4", "5.0.5", "5.0.6", "5.0.7", "5.0.8", "5.0.9", "5.0.10", "5.0.11"),
    "nodes": ("24.10.4", "24.10.14", "25.1.2", "26.1.0"),
    "tls": ("25.1.2", "25.1.4", "26.0.2", "26.0.3", "26.0.4", "26.1.0", "26.1.1", "26.1.2"),
}
OLDER = {"managers": "4.1.4", "nodes": "23.10.8", "tls": "24.10.14"}  # than each of those
VARIABLES = {
    "ansible_connection": "lab_machine",
    "ansible_python_interpreter": "/usr/bin/python3",
    "eventstore_archive": f"{WORK}/EventStore-Lab-v{{{{ eventstore_version }}}}.zip",
    "eventstore_archive_checksum": "sha256:{{ lookup('ansible.builtin.file', eventstore_archive ~ '.sha256') }}",
    "eventstore_cluster_name": NAME,
    "eventstore_discovery": "seeds",
    "eventstore_data_dir": f"{DATA_DISK}/first",
    "eventstore_environment": {"LAB_CHUNK_BYTES": "8192"},
    "eventstore_turn": {"patch": ["update.yml"]},
    "eventstore_backup_dir": "/backup",
    "eventstore_backup_keep": 2,
    "eventstore_backup_schedule": NEVER,
    "eventstore_scavenge_schedule": NEVER,
    # The first line can fail, and the last one cannot. The receive command succeeds also if it gets nothing.
    "eventstore_backup_send": f'PASSWORD={SECRET} cp -aT "$BACKUP" "{STORE}/$NAME"\necho "$NAME" >>/srv/sent\n',
    "eventstore_backup_receive": f'PASSWORD={SECRET} cp -aT "{STORE}/$NAME" "$BACKUP" || true',
}
MODERN = {"eventstore_database_options": {"EnableAtomPubOverHttp": True}}
OF_SETUP: dict[str, dict[str, t.Any]] = {
    # Up to 5.x, a cluster whose backups leave the hosts needs a password in the inventory.
    "managers": {"eventstore_admin_password": "soak-admin-password"},
    "nodes": {**MODERN, "eventstore_tls": "insecure"},
    "tls": MODERN,
}
UPDATE = [{"name": "Update, and ask for a reboot", "ansible.builtin.command": "touch /run/reboot-required"}]


class Cluster:
    """``variables`` and ``members`` are the inventory; each run gets them as they are at its start."""

    def __init__(self, setup: str, collection: Path, output: Path) -> None:
        self.setup, self.collection, self.output = setup, collection, output
        self.unit = f"es-{NAME}" if setup == "managers" else f"es-{NAME}-database"
        self.hosts = {machine: Host(machine) for machine in MACHINES}
        self.variables: dict[str, t.Any] = {**VARIABLES, **OF_SETUP[setup]}
        self.first_variables: dict[str, t.Any] = {}  # of the deployment
        self.members: dict[str, dict[str, t.Any]] = {machine: {} for machine in MACHINES}
        self.clients = Clients(Login(password=self.variables.get("eventstore_admin_password", "")))
        self.passwords: dict[str, str] = {}  # that the playbooks used when a backup was made, by its name
        self.numbers = itertools.count(1)
        self.findings: list[Finding] = []
        self.runs: list[Run] = []  # since the last check
        self.disturbed: list[Run] = []  # the runs that the troubles of the last step were meant for
        self.former_directories: list[str] = []
        self.bystanders: dict[str, bytes] = {}  # by machine:path
        self.backups: list[Backup] = []  # at the last check
        self.damaged: set[tuple[str, str]] = set()
        self.restored: set[str] = set()
        self.history: tuple[frozenset[str], int] = (frozenset(), 0)  # the last restored events, and the next ack
        self._began = time.monotonic()

    def deploy(self) -> None:
        WORK.mkdir()
        os.chdir(WORK)
        Path("update.yml").write_text(json.dumps(UPDATE))
        self.use_version(VERSIONS[self.setup][0])
        self.first_variables = dict(self.variables)
        install(self.hosts.values())
        self.prepare("site", "-e", f"new_cluster={NAME}")  # no command lists the backups in the store
        usual_s, self.clients.pause_s = self.clients.pause_s, 0.01
        self.clients.start()
        self.await_events(80)  # more than a chunk
        self.clients.pause_s = usual_s
        for path in (f"{DATA_DISK}/first/notes.txt", f"{BACKUP_DISK}/notes.txt", "/data/postgres/table"):
            self.place_bystanders(path)

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:5.0f} s  {text}", flush=True)

    def note(self, findings: t.Iterable[Finding]) -> None:
        for finding in findings:
            if finding not in self.findings:
                self.say(f"FINDING {finding.rule}: {finding.text}")
                self.findings.append(finding)

    def use_version(self, version: str) -> None:
        build(WORK, version=version, python=PYTHON)
        self.variables["eventstore_version"] = version

    def begin(self, playbook: str, *arguments: str, gate: Gate | None = None, operator: str = "first") -> Run:
        """Start a playbook. Another ``operator`` has another home directory, and so does not share the locks."""
        number = next(self.numbers)
        hosts = {}
        for name, own in self.members.items():
            # Not from inventory_hostname, which in a delegated task is the name of another machine.
            directory = f"/run/lab-hosts/{name}"
            hosts[name] = {"eventstore_int_ip": find_address(name), "ansible_lab_machine_directory": directory, **own}
        inventory = WORK / f"hosts-{number}.json"
        inventory.write_text(json.dumps({"eventstore": {"vars": self.variables, "hosts": hosts}}))
        (WORK / operator).mkdir(exist_ok=True)
        folder, command = self.output / f"{number:03}-{playbook}", Command(playbook, arguments)
        run = Run(folder, self.collection, inventory, command, gate or Gate(), WORK / operator)
        self.runs.append(run)
        self.say(f"  {run.folder.name} {' '.join(arguments)}")
        return run

    def finish(self, run: Run) -> int:
        code = run.finish()
        self.say(f"  {run.folder.name} ends with {code}")
        # A rebuild and a restore can change the login and the CA. status only repeats the commands.
        if not code and run.command.playbook != "status" and self.variables["eventstore_cluster_name"] == NAME:
            self.clients.use(run.fetch_login(self.clients.login))
        return code

    def play(self, playbook: str, *arguments: str, operator: str = "first") -> int:
        return self.finish(self.begin(playbook, *arguments, operator=operator))

    def prepare(self, playbook: str, *arguments: str) -> None:
        """Run a playbook that is not the subject of the step."""
        if self.play(playbook, *arguments) and self.play(playbook, *arguments):
            raise Undecided(f"{playbook} fails in the preparation: {self.runs[-1].folder}/output")

    def await_events(self, count: int) -> None:
        goal = len(self.clients.acks) + count
        wait(f"{count} more events are acknowledged", lambda: len(self.clients.acks) >= goal)

    def list_expected_events(self) -> frozenset[str]:
        restored, since = self.history
        return restored | {ack.event for ack in self.clients.acks[since:]}

    def find_host(self, name: str) -> Host:
        """Return a host by its name, or that of the leader."""
        found: list[str] = [name] if name in MACHINES else []

        def look() -> list[str]:
            found.extend(machine for machine in MACHINES if self.clients.ask_state(machine) in ("leader", "master"))
            return found

        wait("there is a leader", lambda: found or look())
        return self.hosts[found[0]]

    def place_bystanders(self, path: str) -> None:
        """Write a file on each machine that is none of the collection's business."""
        for host in self.hosts.values():
            host.locate(path).parent.mkdir(parents=True, exist_ok=True)
            host.locate(path).write_text(f"{path} belongs to someone else\n")
            self.protect(host, path)

    def protect(self, host: Host, path: str) -> None:
        self.bystanders[f"{host.name}:{path}"] = host.locate(path).read_bytes()

    def forget_files(self, host: Host, below: str = "/") -> None:
        """Forget the bystanders that the soak itself takes away."""
        for place in [place for place in self.bystanders if place.startswith(f"{host.name}:{below}")]:
            del self.bystanders[place]

    def open_backups(self) -> list[Backup]:
        backups = []
        for host in self.hosts.values():
            backups += logs.open_backups(host.name, host.locate(f"{BACKUP_DISK}/{NAME}"))
        for backup in backups:
            self.passwords.setdefault(backup.name, self.clients.login.password)
        return backups

    def list_new_backups(self, before: t.Iterable[Backup]) -> list[Backup]:
        known = {backup.name for backup in before}
        return [backup for backup in self.open_backups() if backup.name not in known]
