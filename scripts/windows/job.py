# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on Windows: deployed, restarted, upgraded, restored, taken over and removed while a client writes.

    .venv/bin/python scripts/windows/job.py --connection psrp --password-file FILE --report DIR OLD MIDDLE NEW

Runs in WSL 1 on a machine that prepare.ps1 has set up, as in .github/workflows/windows.yml. The three hosts of the
inventory are all that machine. OLD, MIDDLE and NEW are folders of packages as in Chocolatey's lib.

It ends at the first step that fails. No acknowledged event may be lost, and no two nodes may be down at once.
"""

from __future__ import annotations

import argparse
import contextlib
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import typing as t
import uuid
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits  # noqa: E402 -- needs the path
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until  # noqa: E402 -- needs the path
from scripts.windows import chocolatey, judge  # noqa: E402 -- needs the path
from scripts.windows.judge import Failure, Node, expect  # noqa: E402 -- needs the path
from tests.support.watcher import Watcher, Writer  # noqa: E402 -- needs the path

CLUSTER = "ci"
NODES = (Node("node1", "127.0.0.11"), Node("node2", "127.0.0.12"), Node("node3", "127.0.0.13", has_defaults=True))
USER = "deployer"  # as in prepare.ps1
SECRET_VARIABLE = "ES_CI_PASSWORD"  # noqa: S105 -- the name of a variable
CONNECTIONS = {
    "winrm": {"ansible_winrm_scheme": "http", "ansible_winrm_transport": "ntlm"},
    "psrp": {"ansible_psrp_protocol": "http", "ansible_psrp_auth": "ntlm"},
}
EVENTS_TYPE = "application/vnd.eventstore.events+json"
TIMEOUT_S = 180
EVENTS = 20  # written before and after each operation
# Between two requests. Windows keeps each closed connection in its table for minutes, and has 16,384 ports for them.
PAUSE_S = 0.2
# A node writes a table of its index for each TABLE_EVENTS events, and no one can open that file meanwhile.
TABLE_EVENTS, BATCH_EVENTS = 1000, 200


class Job:
    """The cluster, and what the steps do with it. ``package``: that of ``packages`` which the inventory has."""

    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self._password = options.password_file.read_text("ascii").strip()
        if not self._password:
            raise Failure(f"{options.password_file}: expected a password, found an empty file. Run prepare.ps1 first")
        self._connection: str = options.connection
        self.folder = folder
        self.acknowledged: list[str] = []  # the events that each node must have
        self.names_data_dirs = True
        self.output = ""  # of the last playbook
        self.report: Path = options.report
        self.report.mkdir(parents=True, exist_ok=True)
        installed = (options.old, options.middle, options.new)
        self.packages = [chocolatey.take_package(path, folder, self.report) for path in installed]
        self.package = self.packages[0]

    def build_inventory(self) -> dict[str, t.Any]:
        """Return the inventory. It names the password's environment variable, and does not contain the password."""
        variables = {
            "ansible_connection": self._connection,
            **CONNECTIONS[self._connection],
            "ansible_host": "127.0.0.1",
            "ansible_port": 5985,
            "ansible_user": USER,
            "ansible_password": f"{{{{ lookup('ansible.builtin.env', '{SECRET_VARIABLE}') }}}}",
            **self.package.list_variables(),
            "eventstore_cluster_name": CLUSTER,
            "eventstore_discovery": "seeds",
            "eventstore_tls": "insecure",
            "eventstore_service_timeout": TIMEOUT_S,
            "eventstore_database_options": {"EnableAtomPubOverHttp": True, "MaxMemTableSize": TABLE_EVENTS},
        }
        hosts = {}
        for node in NODES:
            own = {"int_ip": node.ip, "service_name": node.service_prefix}
            if self.names_data_dirs:
                own |= {"data_dir": node.locate("data"), "log_dir": node.locate("log")}
            if not node.has_defaults:
                own |= {"root": node.root, "config_dir": node.config_dir, "backup_dir": node.locate("backups")}
            hosts[node.name] = {f"eventstore_{name}": value for name, value in own.items()}
        return {"eventstore": {"vars": variables, "hosts": hosts}}

    def play(self, playbook: str, *arguments: str, code: int = 0, **variables: object) -> dict[str, int]:
        """Run a playbook that has to exit with ``code``, and return how many tasks have changed each host."""
        inventory = self.folder / "inventory.yml"
        inventory.write_text(yaml.safe_dump(self.build_inventory()), encoding="utf-8")
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        command = [program, f"playbooks/{playbook}.yml", "-i", str(inventory), "-e", json.dumps(variables), *arguments]
        environment = {**os.environ, "ANSIBLE_NOCOLOR": "1", SECRET_VARIABLE: self._password}
        pipes: dict[str, t.Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        changed: dict[str, int] = {}
        self.output = ""
        with subprocess.Popen(command, cwd=ROOT, env=environment, text=True, errors="replace", **pipes) as process:
            for line in process.stdout or ():
                self.output += line
                print(line.replace(self._password, "********"), end="", flush=True)
                recap = re.match(r"(\S+) +: ok=\d+ +changed=(\d+)", line)
                if recap:
                    changed[recap[1]] = int(recap[2])
        if self._password in self.output:
            raise Failure(f"{playbook} has printed the password of the connection, which is masked above")
        expect(f"exit code of {playbook}", code, process.returncode)
        return changed

    def check_cluster(self) -> None:
        """Check that the cluster has one leader and two followers, and that each service is as planned."""
        _wait_for_leader()
        for node in NODES:
            judge.check_service(node, self.package.version, self.package.program)

    @contextlib.contextmanager
    def write_events(self, *, down: t.Iterable[Node] | int) -> t.Iterator[None]:
        """Write during the block, in which just the nodes ``down``, or so many, must go down one at a time and return.

        Afterwards each node must have each event that was acknowledged in this block or an earlier one.
        """
        addresses = [node.address for node in NODES]
        with Writer(addresses, pause_s=PAUSE_S) as writer, Watcher(addresses, pause_s=PAUSE_S) as watcher:
            _wait_for_events(writer)
            yield
            self.check_cluster()
            _wait_for_events(writer)
        if watcher.worst > 1:
            raise Failure(f"expected at most one node down at once, found {', '.join(watcher.worst_nodes)}")
        outages = {address for address, _since, _until in watcher.outages}
        if isinstance(down, int):
            expect("number of nodes that went down and returned", down, len(outages))
        else:
            expect("nodes that went down and returned", sorted(node.address for node in down), sorted(outages))
        self.acknowledged += writer.acknowledged
        writer.acknowledged = self.acknowledged
        for node in NODES:
            _check_events(writer, node)
        print(f"{len(self.acknowledged)} acknowledged events, none lost; longest pause: {writer.longest_gap_s:.1f} s")


def _wait_for_leader() -> None:
    wanted = ["follower", "follower", "leader"]
    states = wait_until(
        lambda: sorted(judge.read_info(node, "state") for node in NODES),
        lambda found: found == wanted,
        timeout_s=TIMEOUT_S,
    )
    expect("states of the nodes", wanted, states.last)


@contextlib.contextmanager
def write_batches() -> t.Iterator[None]:
    """Keep the nodes writing and merging tables of their indexes during the block, over one connection."""
    leader = next(node for node in NODES if judge.read_info(node, "state") == "leader")
    connection, ends, statuses = http.client.HTTPConnection(leader.address, timeout=30), threading.Event(), []

    def write() -> None:
        while not ends.wait(PAUSE_S):
            events = [{"eventId": str(uuid.uuid4()), "eventType": "load", "data": {}} for _event in range(BATCH_EVENTS)]
            try:
                connection.request("POST", "/streams/load", json.dumps(events), {"Content-Type": EVENTS_TYPE})
                with connection.getresponse() as response:
                    response.read()
                    statuses.append(response.status)
            except (OSError, http.client.HTTPException):  # only what is acknowledged counts
                connection.close()

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()
        connection.close()
    written = statuses.count(201) * BATCH_EVENTS
    if written < TABLE_EVENTS:
        raise Failure(f"expected at least {TABLE_EVENTS} acknowledged events during the playbook, got {written}")
    print(f"{written} more events were written meanwhile")


def _wait_for_events(writer: Writer) -> None:
    """Wait until the cluster has acknowledged some more events."""
    before = len(writer.acknowledged)
    waited = wait_until(lambda: len(writer.acknowledged) - before, lambda count: count >= EVENTS, timeout_s=TIMEOUT_S)
    if not waited.ok:
        raise Failure(f"expected {EVENTS} acknowledged events within {TIMEOUT_S} s, got {waited.last}")


def _check_events(writer: Writer, node: Node) -> None:
    """Check that a node has all acknowledged events, as soon as it has caught up."""
    try:
        lost = wait_until(lambda: writer.lost(node.address), lambda events: not events, timeout_s=TIMEOUT_S).last
    except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
        raise Failure(f"{node.address}: expected the events of the writer, got {error!r}") from error
    expect(f"acknowledged events that {node.address} does not have", [], sorted(lost))


# -- the steps ---------------------------------------------------------------------------------------------------------


def check_modules(job: Job) -> None:
    """Run windows_live_check, on one host only: all would use the same URL and files."""
    job.play("windows_live_check", "--limit", NODES[0].name, windows_live_check="yes")


def check_default_drive(job: Job) -> None:
    """Check one host with the default directories for data and logs, which must be refused without a data disk D:."""
    is_usable, job.names_data_dirs = judge.has_data_disk(), False
    job.play("site", "--check", "--limit", NODES[-1].name, code=0 if is_usable else 2, new_cluster=CLUSTER)
    job.names_data_dirs = True
    expect("whether site names eventstore_data_dir", not is_usable, "eventstore_data_dir" in job.output)


def deploy(job: Job) -> None:
    """Deploy the package of the inventory. After the upgrades, that removes the older versions."""
    job.play("site")
    job.check_cluster()
    for node in NODES:
        judge.check_permissions(node)


def deploy_again(job: Job) -> None:
    """Run site, which must change nothing."""
    with job.write_events(down=()):
        expect("changed tasks of site", {node.name: 0 for node in NODES}, job.play("site"))


def restart(job: Job) -> None:
    """Restart each node."""
    with job.write_events(down=NODES):
        job.play("rolling_restart", rolling_all=CLUSTER)


def upgrade(job: Job) -> None:
    """Upgrade to the next package."""
    with job.write_events(down=NODES):
        job.package = job.packages[job.packages.index(job.package) + 1]
        job.play("rolling_upgrade", upgrade_accept=job.package.version)


def fail_to_upgrade(job: Job) -> None:
    """Upgrade to a program that cannot start. The first machine must roll back, and no other may be touched."""
    running = job.package
    with job.write_events(down=1):
        job.package = chocolatey.make_broken_patch(running, job.folder)
        job.play("rolling_upgrade", code=2, upgrade_accept=job.package.version)
        job.package = running


def let_node_exit(job: Job) -> None:
    """Let a follower exit with code 0, as it does to truncate its log. It must return without a playbook."""
    job.check_cluster()
    node = next(node for node in NODES if judge.read_info(node, "state") == "follower")
    before = judge.find_pid(node)
    with job.write_events(down=[node]):
        expect(f"status of POST /admin/shutdown on {node.address}", 200, judge.send(node, "POST", "/admin/shutdown")[0])
        pid = wait_until(lambda: judge.find_pid(node), lambda found: found not in (0, before), timeout_s=TIMEOUT_S)
        if not pid.ok:
            raise Failure(f"{node.service}: expected a new process within {TIMEOUT_S} s, found pid {pid.last}")


def restore_backup(job: Job) -> None:
    """Make a backup under many writes, and restore it. Each node must have the earlier events, and no later ones."""
    with write_batches():
        job.play("backup")
    names = sorted(set(re.findall(r"\d{8}T\d{6}Z-node\d-database", job.output)))
    expect(f"number of backups that the playbook names, {names}", 1, len(names))
    earlier = list(job.acknowledged)
    with job.write_events(down=()):
        pass  # it writes at its start and at its end
    later = Writer([])
    later.acknowledged = job.acknowledged[len(earlier) :]
    with tempfile.TemporaryDirectory() as fetched:
        job.play("restore", backup_name=names[0], stop_cluster=CLUSTER, eventstore_backup_fetch=fetched)
    job.acknowledged = earlier
    with job.write_events(down=()):
        for node in NODES:
            kept = set(later.acknowledged) - later.lost(node.address)
            expect(f"events from after the backup that {node.address} has", [], sorted(kept))


def take_over(job: Job) -> None:
    """Replace the cluster by services that are made by hand, on the same data, and take these over."""
    for node in NODES:
        judge.copy_for_former_service(node, job.package.version)
    remove(job)
    for node in NODES:
        judge.start_former_service(node, job.package.program)
    _wait_for_leader()
    with job.write_events(down=NODES):
        job.play("take_over")
    for node in NODES:
        judge.check_taken_over(node)


def compare_runtimes(job: Job) -> None:
    """Compare what preflight assumes of the Visual C++ runtime with each package. The runner has that runtime."""
    for package in job.packages:
        assumed = server_traits.traits(package.version).needs_vc_runtime
        expect(f"whether {package.version} needs the Visual C++ runtime", assumed, chocolatey.needs_runtime(package))


def remove(job: Job) -> None:
    """Remove the cluster without its data."""
    job.play("remove", stop_cluster=CLUSTER)
    for node in NODES:
        judge.check_removed(node, job.package.version, job.package.program)


# Each step begins with the cluster that the one before has left.
STEPS: list[t.Callable[[Job], None]] = [
    check_modules,
    check_default_drive,
    deploy,
    deploy_again,
    restart,
    upgrade,
    fail_to_upgrade,
    upgrade,
    deploy,
    deploy_again,
    let_node_exit,
    restore_backup,
    take_over,
    remove,
    compare_runtimes,
]


def run_steps(job: Job) -> None:
    """Run each step, and save the raw outputs of Windows after it, also if it has failed."""
    for number, step in enumerate(STEPS, start=1):
        folder = job.report / f"{number:02}-{step.__name__}"
        folder.mkdir(exist_ok=True)
        print(f"\n== Step {number} of {len(STEPS)}: {step.__name__}", flush=True)
        try:
            step(job)
        except Failure as failure:
            raise Failure(f"step {step.__name__}: {failure}. The outputs of Windows are in {folder}") from failure
        finally:
            judge.capture_outputs(NODES, folder)


def main(arguments: t.Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        prog="python scripts/windows/job.py", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--connection", required=True, choices=CONNECTIONS)
    parser.add_argument("--password-file", required=True, type=Path, help="the file that prepare.ps1 has written")
    parser.add_argument("--report", required=True, type=Path, help="directory for the raw outputs of Windows")
    parser.add_argument("old", type=Path, metavar="OLD")
    parser.add_argument("middle", type=Path, metavar="MIDDLE")
    parser.add_argument("new", type=Path, metavar="NEW")
    options = parser.parse_args(arguments)
    try:
        with tempfile.TemporaryDirectory() as folder:
            run_steps(Job(options, Path(folder)))
    except (Failure, OSError, subprocess.TimeoutExpired) as error:
        print(f"FAILED: {error}", file=sys.stderr)
        return 1
    print(f"\nAll {len(STEPS)} steps have passed.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
