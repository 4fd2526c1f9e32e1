# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on loopback with the defaults that users get: generated secrets, TLS and the default ACL.

``check`` holds it to what must be true after any playbook, so a test only adds what is particular to its own.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import subprocess
import sys
import typing as t
import uuid
from pathlib import Path

import psutil
import pytest
import yaml

from tests.plays.migration import provide_group
from tests.plays.rehearsal import Rehearsals, State
from tests.support.ansible_runs import ROOT, expect_no_complaint, finish, start_ansible
from tests.support.default_site import ask
from tests.support.lab_site import OPEN, wait_for
from tests.support.logins import Login, fetch_login

# No output may have these, or the generated secrets.
TOKEN, SHOP_PASSWORD = "token-7c1e55", "password-5b9d02"
ATOMPUB = {"eventstore_database_options": {"EnableAtomPubOverHttp": True}}  # curl can write events in no other way
_WAIT_S = 60
# What the nodes of a cluster write after an election, which a busy computer can cause at any time.
_ELECTION = re.compile(r".*\.chk")


class Project:
    """The directory of an operator, with one inventory for all clusters. Playbooks run in ``work``."""

    def __init__(self, folder: Path, stack: contextlib.ExitStack) -> None:
        self.folder, self.stack, self.work = folder, stack, folder / "work"
        self.groups: dict[str, t.Any] = {}
        self.work.mkdir()

    def add(self, name: str, ips: t.Sequence[str], version: str, **variables: object) -> dict[str, t.Any]:
        """Add the group of a cluster that has no password, CA or ACL."""
        group = self.stack.enter_context(provide_group(self.folder, name, ips, version, **variables))
        self.groups[name] = group
        for replaced in OPEN.keys() - variables.keys():
            del group["vars"][replaced]
        return group

    def start(self, playbook: Path, *arguments: str, **how: t.Any) -> subprocess.Popen[str]:
        """The keywords are those of ``start_ansible``."""
        inventory = self.folder / "hosts.yml"
        inventory.write_text(yaml.safe_dump(self.groups))
        given = (playbook, "-i", inventory, *arguments)
        return start_ansible("ansible-playbook", *given, cwd=self.work, home=self.work / ".ansible", **how)

    def run(self, playbook: Path, *arguments: str, fails: bool = False) -> str:
        done = expect_no_complaint(finish(self.start(playbook, *arguments)))
        output = done.stdout + done.stderr
        assert bool(done.returncode) == fails, output
        files = self.folder.glob("*/*/config/cluster.secrets")
        generated = re.findall("[0-9a-f]{32}", "".join(path.read_text() for path in files))
        shown = [secret for secret in (TOKEN, SHOP_PASSWORD, "PRIVATE KEY-----", *generated) if secret in output]
        assert not shown, f"{playbook} has printed {shown}:\n{output}"
        return output

    def play(self, playbook: str, group: str = "eventstore", *, fails: bool = False, **options: object) -> str:
        given = json.dumps({"eventstore_inventory_group": group, **options})
        return self.run(ROOT / f"playbooks/{playbook}.yml", "-v", "-e", given, fails=fails)

    def fetch_login(self, output: str, known: Login | None = None) -> Login:
        """Run the commands that a playbook has printed, which leave ca.crt in ``work``."""
        login = fetch_login(output, self.work, known, home=self.work / ".ansible")
        assert login.password, output
        return login

    def list_processes(self, group: str, host: str) -> list[psutil.Process]:
        home = f"{self.folder / group / host}/"
        return [each for each in psutil.process_iter(["cmdline"]) if home in " ".join(each.info["cmdline"] or ())]


@pytest.fixture
def project(tmp_path: Path) -> t.Iterator[Project]:
    with contextlib.ExitStack() as stack:
        yield Project(tmp_path, stack)


class Cluster(Rehearsals):
    """A group of the project's inventory, whose hosts are NAME1, NAME2 and so on. It begins with one.

    ``own_variables``: if it has any, each playbook is imported by one of the operator that sets them.
    """

    def __init__(self, project: Project, name: str, net: str, version: str, **variables: object) -> None:
        self.project, self.name, self.net = project, name, net
        group = project.add(name, [f"{net}.11"], version)
        self.hosts, self.variables = group["hosts"], group["vars"]
        self.variables.update(
            eventstore_backup_dir=f"{project.folder / name}/{{{{ inventory_hostname }}}}/backups",
            eventstore_environment={"APP_TOKEN": TOKEN, "LAB_CHUNK_BYTES": "16384"},
            eventstore_users=[{"name": "shop", "password": SHOP_PASSWORD}],
            **variables,
        )
        self.own_variables: dict[str, object] = {}
        self.events: list[str] = []  # those that the cluster has acknowledged
        self.probe: t.Callable[[], object] | None = None  # reads state that is in no file

    def add_host(self, **variables: object) -> str:
        number = len(self.hosts) + 1
        self.hosts[f"{self.name}{number}"] = {"eventstore_int_ip": f"{self.net}.1{number}", **variables}
        return f"{self.name}{number}"

    def choose_version(self, version: str) -> None:
        folder = self.project.folder
        build = [sys.executable, str(ROOT / "lab/build"), "--version", version, "--output", str(folder)]
        subprocess.run(build, check=True, stdout=subprocess.DEVNULL)
        archive = folder / f"EventStore-Lab-v{version}.zip"
        self.variables.update(
            eventstore_version=version,
            eventstore_archive=str(archive),
            eventstore_archive_checksum=f"sha256:{Path(f'{archive}.sha256').read_text().strip()}",
        )

    def play(self, playbook: str, *arguments: str) -> str:
        """``playbook`` can also be the file that ``apply_roles`` has written."""
        path = Path(playbook) if os.path.isabs(playbook) else ROOT / f"playbooks/{playbook}.yml"
        if self.own_variables:
            path = self._write_playbook({"import_playbook": str(path), "vars": self.own_variables})
        return self.project.run(path, "-v", "-e", f"eventstore_inventory_group={self.name}", *arguments)

    def apply_roles(self, *roles: str) -> None:
        """Run a play that has only these roles, and must change something. Playbook site has their dry run."""
        play = {"hosts": self.name, "gather_facts": False, "roles": [f"eventstore.cluster.{role}" for role in roles]}
        before = self.read_state()
        output = self.play(str(self._write_playbook(play)))
        assert self.read_state() != before, output

    def _write_playbook(self, play: object) -> Path:
        path = self.project.folder / f"{self.name}.yml"
        path.write_text(yaml.safe_dump([play]))
        return path

    def locate(self, host: str) -> Path:
        return self.project.folder / self.name / host

    def _list(self, pattern: str) -> list[Path]:
        return sorted(self.project.folder.glob(f"{self.name}/*/config/{pattern}"))

    def list_processes(self, host: str) -> list[psutil.Process]:
        return self.project.list_processes(self.name, host)

    def find_node(self, host: str) -> psutil.Process:
        """Return the node, and not the manager or the watchdog that has started it."""
        (node,) = [
            process
            for process in self.list_processes(host)
            if not any(word == "--watchdog-state" or word.endswith("es-manager.pyz") for word in process.cmdline())
        ]
        return node

    def read_state(self) -> State:
        """Read the processes and files of all clusters of the project, and the operator's files outside ``work``."""
        folder = self.project.folder
        state: dict[str, object] = {"probe": self.probe and self.probe()}
        for process in psutil.process_iter(["cmdline"]):
            if any(word.startswith(f"{folder}/") for word in process.info["cmdline"] or ()):
                state[f"process {process.pid}"] = True
        active = {max(data.glob("chunk-*"), default=None) for data in folder.glob("*/*/data")}
        for path in folder.glob("*/**/*"):
            parts = path.relative_to(folder).parts
            if parts[0] == "work" or "__pycache__" in parts or parts[2:3] == ("run",):
                continue
            if path.name.startswith(("last-verification", "last-numbering")):  # the verdicts of verify_data, for status
                continue
            is_elected = len(self.hosts) > 1 and (path in active or _ELECTION.fullmatch(path.name))
            is_steady = path.is_file() and parts[2:3] != ("log",) and not is_elected
            state["/".join(parts)] = (path.lstat().st_mode, is_steady and hashlib.sha256(path.read_bytes()).digest())
        return state

    @property
    def login(self) -> str:
        """The line USER:PASSWORD that the hosts keep now, which is what the printed command shows."""
        return self._list("cluster.secrets")[0].read_text().partition("\n")[0]

    def ask(self, host: str, path: str, *options: str, login: str | None = None) -> tuple[int, str]:
        """Send a request to the node of a host: with the generated login, another one, or with "" for none."""
        authority = self.locate(host) / "config/certs/ca/ca.crt"
        user, _colon, password = (self.login if login is None else login).partition(":")
        client = Login(user, password, authority if authority.exists() else None)
        return ask(client, f"{self.hosts[host]['eventstore_int_ip']}:2113", path, *options)

    def read_info(self, host: str) -> dict[str, t.Any]:
        status, body = self.ask(host, "/info")
        return dict(json.loads(body)) if status == 200 else {}

    def list_roles(self) -> list[str]:
        return [self.read_info(host).get("state", "") for host in self.hosts]

    def write(self, padding: int = 0) -> str:
        event = str(uuid.uuid4())
        body = json.dumps([{"eventId": event, "eventType": "placed", "data": {"padding": "x" * padding}}])
        options = ("-d", body, "-H", "Content-Type: application/vnd.eventstore.events+json", "-H", "Expect:")
        host = next(host for host, own in self.hosts.items() if own.get("eventstore_role") != "read_only")
        wait_for(lambda: self.ask(host, "/streams/orders", *options)[0] == 201, _WAIT_S)
        self.events.append(event)
        return event

    def read_events(self, host: str) -> list[str]:
        status, body = self.ask(host, "/streams/orders/0/forward/1000?embed=body", "-H", "Accept: application/json")
        return [entry["eventId"] for entry in reversed(json.loads(body)["entries"])] if status == 200 else []

    def check(self) -> None:
        """Check that every node runs as deployed, has exactly the acknowledged events, and admits only its users."""
        self.write()
        for host in self.hosts:
            wait_for(lambda host=host: self.read_events(host) == self.events, _WAIT_S)
            logins = (self.login, f"shop:{SHOP_PASSWORD}", "admin:changeit", "ops:changeit")
            assert [self.ask(host, "/users/$current", login=login)[0] for login in logins] == [200, 200, 401, 401]
            assert self.ask(host, "/streams/orders/0/forward/1", "-H", "Accept: application/json", login="")[0] == 401
            self._check_files(host)

    def _check_files(self, host: str) -> None:
        config = self.locate(host) / "config"
        secrets = config / "cluster.secrets"
        assert (secrets.read_text(), secrets.stat().st_mode & 0o777) == (
            self._list("cluster.secrets")[0].read_text(),
            0o600,
        ), f"{host} does not keep the secrets of the cluster"
        kept, environment = json.loads(secrets.read_text().splitlines()[1]), self.find_node(host).environ()
        prefix = "KURRENTDB" if "dbVersion" in self.read_info(host) else "EVENTSTORE"  # both are new in 25.0
        wanted = {
            f"{prefix}_DEFAULT_{user.upper()}_PASSWORD": kept[f"first_{user}_password"] for user in ("admin", "ops")
        }
        wanted["APP_TOKEN"] = TOKEN
        assert {name: environment.get(name, "") for name in wanted} == wanted, f"the node of {host} lacks a variable"
        record = config / "database.yaml.variables"
        recorded = json.loads(record.read_text())["variables"] if record.exists() else {}
        assert recorded.keys() == self.own_variables.keys(), f"{host} has recorded {list(recorded)}"
        unfinished = [path.name for path in config.iterdir() if path.name.endswith((".hold", ".staged", "-hooks"))]
        assert not unfinished, f"{host} still has {unfinished}"
