# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on the vendor's server: restarted, backed up, restored, and upgraded while clients write.

    .venv/bin/python scripts/real_server.py eventstoredb-ee_24.10.14_amd64.deb kurrentdb_26.1.0_amd64.deb
    sudo .venv/bin/python scripts/real_server.py --packaged OLD.deb NEW.deb

Both are packages or archives from 20.6 on, the older one first. The first command deploys the cluster in the lab; make
clean removes what it leaves. With --packaged, the older package is installed on three machines with systemd
(tests/doubles/hosts), and its nodes are adopted, restarted by a handler, and taken over. The upgrade pauses, goes back
to the older version, pauses again, and finishes.

It ends at the first step that fails. No acknowledged event may be lost, and no two nodes may be down at once.
"""

from __future__ import annotations

import argparse
import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import time
import typing as t
import urllib.request
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until  # noqa: E402 -- needs the path
from scripts import package, vendor  # noqa: E402 -- needs the path
from tests.doubles.packages import shape  # noqa: E402 -- needs the path
from tests.support.watcher import Watcher, Writer, find_longest_pause, trusting  # noqa: E402 -- needs the path

HOSTS = ROOT / "tests/doubles/hosts"
MACHINES = {f"n{last}": f"192.168.1.{last}" for last in (11, 12, 13)}
BOX = Path("/run/lab-hosts")  # where the machines are, in a box of theirs
REACHED = {"ansible_connection": "lab_machine", "ansible_python_interpreter": "/usr/bin/python3"}
EVENTS = 100
LINES = 100  # of each log, after a failure
JOURNAL = ("journalctl", "--no-pager", f"-n{LINES}", "-ueventstore", "-ukurrentdb", "-ues-*")
CATCH_UP_S = 60.0


class Run:
    """What is done with a cluster, wherever it runs. ``folder``: of its files on this computer."""

    cluster: str
    nodes: tuple[str, ...]
    certificates: str

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        # Writes over HTTP are off unless asked for, from 20.6 on.
        self.variables: dict[str, t.Any] = {"eventstore_admin_password": "changeit"}

    def command(self, playbook: str) -> list[str]:
        raise NotImplementedError

    def start(self) -> None:
        """Make the cluster run, and the collection know it."""
        raise NotImplementedError

    def explain(self) -> None:
        """Print what the servers said last."""
        raise NotImplementedError

    def play(self, playbook: str, *arguments: str, **variables: object) -> str:
        """Run a playbook that has to succeed; gives its output."""
        print(f"\n== {playbook} {' '.join(variables)}", flush=True)
        command = [*self.command(playbook), *arguments, "-e", json.dumps({**self.variables, **variables})]
        environment = {**os.environ, "ANSIBLE_NOCOLOR": "1"}
        lines = []
        with subprocess.Popen(command, cwd=ROOT, env=environment, stdout=subprocess.PIPE, text=True) as process:
            for line in process.stdout or ():
                lines.append(line)
                print(line, end="", flush=True)
        if process.returncode:
            sys.exit(f"{playbook} ended with {process.returncode}")
        return "".join(lines)

    def watched(self, what: t.Callable[[], object]) -> None:
        """Do it while clients write; ends the program if events are lost or two nodes are down at once."""
        tls = trusting(self.folder / self.certificates)
        # One for each node: a single writer would wait for the node that is stopping, while the others take events.
        writers = [Writer([node], tls) for node in self.nodes]

        def count() -> int:
            return sum(len(writer.acknowledged) for writer in writers)

        def find_lost() -> set[str]:
            return set().union(*(writer.lost(node) for writer in writers for node in self.nodes))

        with contextlib.ExitStack() as running:
            for writer in writers:
                running.enter_context(writer)
            watcher = running.enter_context(Watcher(self.nodes, tls))
            what()
            enough = count() + EVENTS
            while count() < enough:
                time.sleep(0.1)
        lost = wait_until(find_lost, lambda lost: not lost, timeout_s=CATCH_UP_S).last
        print(f"{count()} events acknowledged, {len(lost)} lost, {watcher.worst} nodes down at once")
        print(f"longest time without an acknowledged event: {find_longest_pause(writers):.1f} s", flush=True)
        if lost or watcher.worst > 1:
            sys.exit("That must not happen.")

    def unchanged(self) -> None:
        """A run of site.yml that has nothing to do on the machines; here, it can prepare the lab."""
        if re.search(r"^(?!localhost)\S+ +: ok=.* changed=[1-9]", self.play("site.yml"), re.MULTILINE):
            sys.exit("This run of site.yml must not change anything.")

    def ask_versions(self) -> list[str]:
        """Return the version that each node says it runs, without the number of its build."""
        tls, versions = trusting(self.folder / self.certificates), []
        for node in self.nodes:
            with urllib.request.urlopen(f"https://{node}/info", context=tls, timeout=CATCH_UP_S) as answer:
                versions.append(".".join(re.findall(r"\d+", json.load(answer)["esVersion"])[:3]))
        return versions

    def change_version(self, version: str, expected: int, **options: object) -> None:
        """Run rolling_upgrade, and end the program unless that many nodes then run this version."""
        self.watched(functools.partial(self.play, "playbooks/rolling_upgrade.yml", **options))
        versions = self.ask_versions()
        if versions.count(version) != expected:
            sys.exit(f"Expected {expected} nodes with {version}, but they run {', '.join(versions)}.")
        self.play("playbooks/status.yml", eventstore_version=version)

    def upgrade(self, newer: dict[str, t.Any]) -> None:
        """Upgrade all nodes but one, and go back. Then upgrade them again, and at last the remaining one."""
        old, new, count = self.ask_versions()[0], newer["eventstore_version"], len(self.nodes)
        self.variables.update(newer)
        self.change_version(new, count - 1, upgrade_accept=new, upgrade_pause=True)
        self.change_version(old, count, eventstore_version=old, upgrade_abandon=new)
        self.change_version(new, count - 1, upgrade_accept=new, upgrade_pause=True)
        self.change_version(new, count, upgrade_accept=new, upgrade_pause=False)

    def all_steps(self, newer: dict[str, t.Any]) -> None:
        """``newer``: the variables of the version to upgrade to."""
        self.start()
        self.watched(lambda: self.play("playbooks/rolling_restart.yml", rolling_all=self.cluster))
        (backup,) = set(
            re.findall(rf"/{self.cluster}/(\S+-database)$", self.play("playbooks/backup.yml"), re.MULTILINE)
        )
        self.play("playbooks/backup_verify.yml")
        self.play("playbooks/restore.yml", backup_name=backup, stop_cluster=self.cluster)
        self.upgrade(newer)
        self.unchanged()


class Lab(Run):
    """Deployed on loopback addresses of this computer."""

    cluster = "cluster1"
    nodes = ("127.0.24.11:2113", "127.0.24.12:2113", "127.0.24.13:2113")
    certificates = "certificates/ca"

    def __init__(self, archive: str) -> None:
        self.family = vendor.take(archive, "", ROOT / ".lab")
        super().__init__(ROOT / ".lab" / self.family)
        self.variables["eventstore_database_options"] = {"EnableAtomPubOverHttp": True}
        self.variables["eventstore_backup_dir"] = str(self.folder / "backups")

    def command(self, playbook: str) -> list[str]:
        return ["env", f"FAMILY={self.family}", str(ROOT / "scripts/lab"), playbook]

    def start(self) -> None:
        self.play("site.yml")

    def explain(self) -> None:
        for path in sorted(self.folder.glob("node*/log/**/*.log")):
            print(f"\n== {path}", *path.read_text("utf-8", "replace").splitlines()[-LINES:], sep="\n")


class OnMachines(Run):
    """On the first ``count`` machines with systemd. ``inventory``: the name of its file in the folder."""

    cluster = "orders"
    inventory = "hosts.yml"

    def __init__(self, count: int = len(MACHINES)) -> None:
        super().__init__(BOX / "owner")
        self.folder.mkdir()
        self.hosts = {
            name: {"ansible_host": ip, "ansible_lab_machine_directory": str(BOX / name)}
            for name, ip in list(MACHINES.items())[:count]
        }
        self.nodes = tuple(f"{MACHINES[name]}:2113" for name in self.hosts)

    def create_machines(self) -> None:
        subprocess.run([HOSTS / "machine", "create", *(f"{name}={MACHINES[name]}" for name in self.hosts)], check=True)

    def command(self, playbook: str) -> list[str]:
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        settings = {"ANSIBLE_CONNECTION_PLUGINS": HOSTS / "connection_plugins", "LAB": ROOT / "lab"}
        given = [f"{name}={value}" for name, value in settings.items()]
        return ["env", *given, program, str(ROOT / playbook), "-i", str(self.folder / self.inventory)]

    def explain(self) -> None:
        for name in self.hosts:
            print(f"\n== journal of {name}", flush=True)
            subprocess.run([str(HOSTS / "machine"), "exec", name, *JOURNAL], check=False)

    def _write(self, name: str, **groups: object) -> None:
        (self.folder / name).write_text(yaml.safe_dump(groups), encoding="utf-8")


class Packaged(OnMachines):
    """Installed on machines from the vendor's package by its operator, and taken over."""

    certificates = "orders-certificates/ca"

    def __init__(self, file: str) -> None:
        super().__init__()
        self.file = Path(file).resolve()
        self.version = package.version(self.file)
        self.inventory = "packaged.yml"
        self.variables["eventstore_backup_fetch"] = str(self.folder / "backups")

    def start(self) -> None:
        traits = server_traits.traits(self.version)
        options = {"Db": traits.db, "Index": f"{traits.db}/index", "Log": traits.log, "EnableAtomPubOverHttp": True}
        packaged = {"packaged_version": self.version, "packaged_tls": True, "packaged_options": options}
        packaged["packaged_environment"] = vendor.without_telemetry(self.version)
        self._write("packaged.yml", packaged={"vars": {**REACHED, **packaged}, "hosts": self.hosts})
        self._write("hosts.yml", eventstore={"vars": REACHED, "hosts": self.hosts})
        (BOX / "packages").mkdir()
        shutil.copy(self.file, BOX / "packages")
        self.create_machines()
        self.play("molecule/shared/packaged.yml")
        first = next(iter(MACHINES))
        package.check_installed(shape(self.version), [str(HOSTS / "machine"), "exec", first])
        self.inventory = "hosts.yml"
        self.play("playbooks/adopt.yml", adopt_inventory=str(self.folder / "orders.yml"))
        self.inventory = "packaged.yml"
        self.restart_by_handler(traits.unit.removesuffix(".service"))
        self.inventory = "orders.yml"
        self.watched(lambda: self.play("playbooks/take_over.yml"))
        self.unchanged()

    def restart_by_handler(self, unit: str) -> None:
        """Restart the package's service as an operator's own play does, without a password. Its unit must stay."""
        task = {"name": "Change an option", "ansible.builtin.debug": {}, "changed_when": True, "notify": "Restart"}
        handler = {"name": "Restart", "eventstore.cluster.es_service": {"name": unit, "state": "restarted"}}
        playbook = self.folder / "restart.yml"
        play = {"hosts": "packaged", "gather_facts": False, "tasks": [task], "handlers": [handler]}
        playbook.write_text(yaml.safe_dump([play]), encoding="utf-8")
        units, pids = self._ask_systemd("cat", unit), self._ask_systemd("show", "--property=MainPID", unit)
        self.watched(lambda: self.play(str(playbook), eventstore_admin_password=None))
        if self._ask_systemd("cat", unit) != units:
            sys.exit(f"The handler has changed the unit {unit}.")
        for host, pid in self._ask_systemd("show", "--property=MainPID", unit).items():
            if pid == pids[host]:
                sys.exit(f"The handler has not restarted {unit} on {host}.")

    def _ask_systemd(self, *arguments: str) -> dict[str, str]:
        answers = {}
        for host in self.hosts:
            command = [str(HOSTS / "machine"), "exec", host, "systemctl", *arguments]
            answers[host] = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        return answers


def in_box(**variables: str) -> int:
    """Run this program again where machines can be made, with these variables for them; gives its exit code."""
    sizes = {"LAB_HOSTS_SIZE": "12g", "LAB_HOSTS_DATA": "2g"}  # each chunk takes its whole 256 MiB
    environment = {**os.environ, **sizes, **variables}
    subprocess.run([str(HOSTS / "install")], env=environment, check=True)
    return subprocess.run([str(HOSTS / "box"), sys.executable, *sys.argv], env=environment, check=False).returncode


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python scripts/real_server.py", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--packaged", action="store_true", help="take over nodes of the package; needs root")
    parser.add_argument("old")
    parser.add_argument("new")
    options = parser.parse_args()
    if options.packaged and not BOX.is_dir():
        depends = dict.fromkeys(package.field(file, "Depends") for file in (options.old, options.new))
        sys.exit(in_box(LAB_HOSTS_DEPENDS=", ".join(filter(None, depends))))
    run = Packaged(options.old) if options.packaged else Lab(options.old)
    vendor.take(options.new, "", run.folder / "new")
    (inventory,) = (run.folder / "new").rglob(vendor.INVENTORY)
    try:
        run.all_steps(yaml.safe_load(inventory.read_text("utf-8"))["eventstore"]["vars"])
    except BaseException:
        run.explain()
        raise


if __name__ == "__main__":
    main()
