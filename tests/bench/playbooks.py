# SPDX-License-Identifier: GPL-3.0-or-later
"""How long an operator waits for the playbooks and the modules, on hosts with systemd, OpenSSH, pipelining and sudo.

``python tests/bench/playbooks.py [--hosts 9] [--delays 0,40] [JOB ...]``, as root. The working tree has the default
settings, with TLS and generated secrets. Its ``first`` run of a job finds no packed modules on the controller, and a
``repeated`` one follows if the same work can be done twice. It takes turns with these rivals, each of which has its own
cluster of stand-ins, and is frozen meanwhile:

  commit     an earlier commit that keeps nothing between runs
  plain      plays/plain.yml: a plain role, or the built-in module for the same purpose

Path is the critical path in seconds, which tests/support/critical_path.py estimates, and the next four columns are its
parts. It includes the start of Ansible, which the job ping shows. CPU is the processor time of the controller and of
all logins together, and MB is what the controller sends. A rival's line ends with the paths of the tree as multiples of
its own. Runs and MB repeat; on busy cores a time varies by a fifth.
es_urlacl is missing, as it needs Windows. The disks are memory: all jobs need about 6 GB, or 14 GB with nine hosts.
"""

from __future__ import annotations

import argparse
import compileall
import contextlib
import functools
import hashlib
import io
import json
import os
import re
import shutil
import ssl
import statistics
import subprocess
import sys
import tarfile
import tempfile
import time
import typing as t
import urllib.request
import uuid
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from lab.archive import build
from tests.doubles.hosts import count_modules
from tests.doubles.hosts.company import in_a_box, machine, on, run
from tests.doubles.hosts.delay_line import DelayLine
from tests.doubles.hosts.machines import wait
from tests.support import critical_path, releases
from tests.support.ansible_runs import PACKED_MODULES

COMMIT = "7e8909dd"
SERIES, FIRST_PATCH = "24.10", 10  # each upgrade takes the next patch release
RIVALS = ("commit", "plain")
PLAYS = Path(__file__).resolve().with_name("plays")
WORK, GROUPS = Path("/run/bench"), Path("/sys/fs/cgroup")
CONTROLLER = GROUPS / "ansible"
NETWORK, MOST_HOSTS = "192.168.1", 17
OPS, SHOP = ({"name": name, "password": f"{name}-horse-battery"} for name in ("ops", "shop"))
SETTLE_S = 3.0  # a younger election would make a playbook wait

_PREPARE_HOST = f"""
useradd --create-home --shell /bin/bash deploy
install -d -o deploy -m 700 ~deploy/.ssh
cat >~deploy/.ssh/authorized_keys
echo 'deploy ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deploy
echo "127.0.1.1 $(cat /etc/hostname)" >>/etc/hosts
install -m 666 /dev/null {count_modules.RUNS}
systemctl restart ssh
"""
_COUNT_MODULES = """
cd /usr/lib/python3/dist-packages
cat >count_modules.py
echo 'import count_modules; count_modules.install()' >compile_once.pth
python3 -c pass
"""
# Installs version 1 of a small package, and offers version 2, which needs no reboot.
_OFFER_UPDATE = r"""
mkdir -p /srv/offer /root/tiny/DEBIAN
cd /srv/offer
for version in 1 2; do
  printf 'Package: tiny\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: tiny\n' $version >Packages
  cp Packages /root/tiny/DEBIAN/control
  dpkg-deb --build /root/tiny tiny.deb
  [ $version = 2 ] || dpkg --install tiny.deb
done
digest=$(sha256sum tiny.deb | cut -c 1-64)
printf 'Filename: ./tiny.deb\nSize: %s\nSHA256: %s\n' $(stat -c %s tiny.deb) $digest >>Packages
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/offer ./' >/etc/apt/sources.list
"""


class Cost(t.NamedTuple):
    """Of one run. The first four are the parts of its critical path; ``load`` is that of the computer at its end."""

    main_s: float
    workers_s: float
    hosts_s: float
    waits_s: float
    cpu_s: float
    runs: float
    mb: float
    wall_s: float
    load: float

    @property
    def path_s(self) -> float:
        return self.main_s + self.workers_s + self.hosts_s + self.waits_s


class JobError(Exception):
    """A job has failed, so it has no cost."""


@functools.cache
def make_archive(version: str, size_mb: int) -> tuple[Path, str]:
    """Return a tar.gz of the stand-in, filled up with files that shrink to about half, and its checksum."""
    path = WORK / f"EventStore-Lab-v{version}.tar.gz"
    built = build(WORK, version=version, python="/usr/bin/python3").path
    with path.open("wb") as file, tarfile.open(fileobj=file, mode="w:gz", compresslevel=1) as archive:

        def add(name: str, content: bytes, mode: int) -> None:
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = len(content), mode, int(time.time())
            archive.addfile(entry, io.BytesIO(content))

        with zipfile.ZipFile(built) as stand_in:
            for member in stand_in.infolist():
                add(member.filename, stand_in.read(member), member.external_attr >> 16 & 0o777)
        while file.tell() < size_mb * 1e6:
            add(f"{built.stem}/{uuid.uuid4()}.dll", os.urandom(250_000).hex().encode(), 0o644)
    return path, f"sha256:{hashlib.sha256(path.read_bytes()).hexdigest()}"


@functools.cache
def open_delay_line() -> DelayLine:
    return DelayLine(NETWORK)


class Cluster:
    """The hosts and the inventory of the working tree or of a rival, named ``side``."""

    def __init__(self, side: str, options: argparse.Namespace) -> None:
        self.side, self.patch, self.is_stopped = side, FIRST_PATCH, True
        self.hosts: dict[str, str] = {}
        self.folder, self._archive_mb = WORK / side, options.archive_mb
        self._collections = ROOT / "collections"
        self.folder.mkdir()
        if side == "commit":
            self._collections = self.folder / "collections"
            releases.write_collection(options.commit, self._collections)
        compileall.compile_dir(self._collections / "ansible_collections/eventstore/cluster/plugins", quiet=2)
        self.add_hosts(options.hosts)
        if side == "plain":
            self._make_certificates()

    def add_hosts(self, count: int) -> None:
        first = 10 + 20 * ("tree", *RIVALS).index(self.side) + len(self.hosts)
        added = {f"es{number}": f"{NETWORK}.{number}" for number in range(first, first + count)}
        machine("create", *map("=".join, added.items()))
        for name in added:
            on(name, _PREPARE_HOST, (WORK / "key.pub").read_text())
            on(name, _COUNT_MODULES, Path(count_modules.__file__).read_text())
        self.hosts.update(added)

    def _make_certificates(self) -> None:
        """Make a CA, and one certificate for all nodes."""
        ca, node = self.folder / "ca", self.folder / "node"
        make = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes"]
        usage = "keyUsage=critical,keyCertSign,cRLSign"
        run(*make, "-subj", "/CN=bench", "-addext", usage, "-keyout", f"{ca}.key", "-out", f"{ca}.crt")
        extensions = [
            f"subjectAltName={','.join(f'IP:{address}' for address in self.hosts.values())}",
            "basicConstraints=CA:false",
            "keyUsage=digitalSignature,keyEncipherment",
            "extendedKeyUsage=serverAuth,clientAuth",
        ]
        make += ["-CA", f"{ca}.crt", "-CAkey", f"{ca}.key", *(f"-addext={each}" for each in extensions)]
        run(*make, "-subj", "/CN=eventstoredb-node", "-keyout", f"{node}.key", "-out", f"{node}.crt")

    def _write_inventory(self) -> None:
        version = f"{SERIES}.{self.patch}"
        archive, checksum = make_archive(version, self._archive_mb)
        variables = {
            "ansible_become": True,
            "ansible_python_interpreter": "/usr/bin/python3",
            "eventstore_version": version,
            "eventstore_archive": str(archive),
            "eventstore_archive_checksum": checksum,
            "eventstore_cluster_name": "orders",
            "eventstore_discovery": "seeds",
            "eventstore_database_options": {"EnableAtomPubOverHttp": True},
            "eventstore_users": [OPS],
        }
        hosts = {name: {"ansible_host": address} for name, address in self.hosts.items()}
        (self.folder / "hosts.json").write_text(json.dumps({"eventstore": {"vars": variables, "hosts": hosts}}))

    def play(self, *arguments: str) -> tuple[Cost, str]:
        """Run a playbook, which pays for its own logins. Return its cost and its output."""
        self._write_inventory()
        for socket in (WORK / "sockets").glob("*"):
            close = ["ssh", "-S", str(socket), "-O", "exit", "any"]
            subprocess.run(close, capture_output=True, check=False)  # it may have just expired
        command = ["ansible-playbook", "-i", "hosts.json", *arguments]
        in_group = ["sh", "-c", f'echo 0 >{CONTROLLER}/cgroup.procs && exec "$@"', "sh", *command]
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(self._collections)}
        logins = [[GROUPS / host / "system.slice/ssh.service", GROUPS / host / "user.slice"] for host in self.hosts]
        runs, mb = self._count_runs(), self._count_mb()
        with tempfile.TemporaryFile("w+") as log:
            streams: dict[str, t.Any] = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            with subprocess.Popen(in_group, cwd=self.folder, env=environment, **streams) as process:
                samples = list(critical_path.observe(process.pid, CONTROLLER, logins))
            log.seek(0)
            output = log.read()
        if process.returncode:
            raise JobError(f"{output}{self.side}: {' '.join(command)} has failed")
        cost = Cost(
            *critical_path.estimate(samples),
            cpu_s=samples[-1].cpu_s - samples[0].cpu_s,
            runs=self._count_runs() - runs,
            mb=self._count_mb() - mb,
            wall_s=samples[-1].wall_s - samples[0].wall_s,
            load=os.getloadavg()[0],
        )
        return cost, output

    def _count_runs(self) -> int:
        return sum(Path(f"/run/lab-hosts/{host}/upper{count_modules.RUNS}").stat().st_size for host in self.hosts)

    def _count_mb(self) -> float:
        return int(Path(f"/sys/class/net/br-{NETWORK}/statistics/tx_bytes").read_text()) / 1e6

    @contextlib.contextmanager
    def take_turn(self) -> t.Iterator[None]:
        """Let the hosts run meanwhile."""
        machine("thaw", *self.hosts)
        try:
            yield
        finally:
            machine("freeze", *self.hosts)

    def settle(self) -> None:
        """Wait for the election that nodes may hold after they were frozen."""
        if not self.is_stopped:
            wait(f"the nodes of {self.side} are in sync", self._is_settled, timeout=120, pause=0.5)

    def _is_settled(self) -> bool:
        addresses = list(self.hosts.values())
        if not (roles := self._read_roles(addresses[0])):
            return False
        time.sleep(SETTLE_S)
        return all(self._read_roles(address) == roles for address in addresses)

    def _read_roles(self, address: str) -> dict[str, str]:
        """Return the role of each node in the gossip at ``address``; empty unless all are in sync."""
        unverified = ssl._create_unverified_context()  # noqa: S323 -- a generated CA is only on the hosts
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=unverified)
        )
        try:
            with opener.open(f"https://{address}:2113/gossip", timeout=5) as answer:
                members = json.load(answer)["members"]
        except OSError:
            return {}
        alive = {member["instanceId"]: member["state"] for member in members if member["isAlive"]}
        return alive if sorted(alive.values()) == ["Follower"] * (len(self.hosts) - 1) + ["Leader"] else {}

    def append_event(self) -> None:
        events = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "order", "data": {}}])
        curl = ["curl", "--fail", "--noproxy", "*", "--location-trusted", "--retry", "20", "--retry-all-errors"]
        host, address = next(iter(self.hosts.items()))
        curl += ["--insecure", "--retry-delay", "1", "--data", events]
        curl += ["--user", on(host, "head -n 1 /etc/eventstore/cluster.secrets").strip()]
        stream = f"https://{address}:2113/streams/orders"
        run(*curl, "--header", "Content-Type: application/vnd.eventstore.events+json", stream)

    def offer_update(self) -> None:
        for host in self.hosts:
            on(host, _OFFER_UPDATE)

    def choose_new_version(self) -> None:
        self.patch += 1


class Job(t.NamedTuple):
    """A playbook with its extra ``variables``; without one, the task of plays/modules.yml that has the job's tag.

    ``needs``: a job without which this one, or those after it, would fail. ``is_idle``: it must change nothing.
    ``is_once``: a second run would do other work, so there is only a first, with the first of the delays.
    """

    playbook: str = ""
    variables: t.Mapping[str, object] | None = None
    rivals: tuple[str, ...] = ("commit",)
    prepare: t.Callable[[Cluster], None] | None = None
    needs: str = ""
    is_idle: bool = False
    is_once: bool = False


STOP = {"stop_cluster": "orders"}
JOBS = {
    "first_site": Job("site", rivals=RIVALS, is_once=True),
    "ping": Job(rivals=(), is_idle=True),
    "site": Job("site", rivals=RIVALS, is_idle=True),
    "status": Job("status", is_idle=True),
    "apply": Job("apply", rivals=("plain",), is_idle=True),
    "es_config": Job(rivals=RIVALS, is_once=True),
    "es_watchdog": Job(rivals=RIVALS, is_once=True),
    "es_gossip_facts": Job(rivals=RIVALS, is_idle=True),
    "es_service": Job(rivals=RIVALS, is_idle=True),
    "es_service_restart": Job(rivals=RIVALS),
    "rolling_restart": Job("rolling_restart", {"rolling_all": "orders"}, RIVALS),
    "rolling_upgrade": Job(
        "rolling_upgrade", {"upgrade_accept": "{{ eventstore_version }}"}, RIVALS, Cluster.choose_new_version
    ),
    "users": Job("users", {"eventstore_users": [OPS, SHOP]}, is_once=True),
    "definitions": Job(
        "definitions", {"eventstore_subscriptions": [{"stream": "orders", "group": "invoicing"}]}, is_once=True
    ),
    "drift": Job("drift", is_idle=True),
    "backup": Job("backup", prepare=Cluster.append_event, is_once=True),
    "backups": Job("backups", needs="backup", is_idle=True),
    "support_bundle": Job("support_bundle", {"support_directory": "{{ inventory_dir }}"}),
    "renew_certificates": Job("renew_certificates", {"renew_days": 4000}),
    "patch": Job("patch", prepare=Cluster.offer_update),
    "restore": Job(
        "restore", {"backup_name": "latest", **STOP}, prepare=Cluster.append_event, needs="backup", is_once=True
    ),
    "stop": Job("stop", STOP, needs="start", is_once=True),
    "start": Job("start", needs="stop", is_once=True),
    "rotate_secrets": Job("rotate_secrets", rivals=(), is_once=True),
    "scale": Job("scale", prepare=lambda cluster: cluster.add_hosts(2), is_once=True),
}
HEADING = (
    "job                run       ms   path   main workers  hosts  waits    CPU  runs      MB   wall  load"
    "  x first  x repeated"
)


def measure(cluster: Cluster, name: str, delay_ms: int) -> Cost:
    job = JOBS[name]
    if cluster.side == "plain" or not job.playbook:
        arguments = [str(PLAYS / ("plain.yml" if cluster.side == "plain" else "modules.yml")), "--tags", name]
    else:
        arguments = [f"eventstore.cluster.{job.playbook}", "-e", json.dumps(job.variables or {})]
    cluster.settle()
    if job.prepare:
        job.prepare(cluster)
    with open_delay_line().delay(delay_ms) if delay_ms else contextlib.nullcontext():
        cost, output = cluster.play(*arguments)
    cluster.is_stopped = name == "stop"
    if job.is_idle and re.search(r" changed=[1-9]", output):
        raise JobError(f"{output}{cluster.side}: expected no change from {name}")
    return cost


def measure_all(clusters: t.Sequence[Cluster], name: str, delay_ms: int, rounds: int) -> dict[str, Cost]:
    """Return the median costs of a job: of the tree's first and repeated run, and of each rival."""
    costs: dict[str, list[Cost]] = {}
    for cluster in list(clusters) * rounds:
        runs = [cluster.side]
        if cluster.side == "tree":
            shutil.rmtree(Path.home() / ".ansible" / PACKED_MODULES.name, ignore_errors=True)  # the box's own home
            runs = ["first"] if JOBS[name].is_once else ["first", "repeated"]
        with cluster.take_turn():
            for kind in runs:
                costs.setdefault(kind, []).append(measure(cluster, name, delay_ms))
    return {kind: Cost(*map(statistics.median, zip(*found))) for kind, found in costs.items()}


def print_costs(name: str, delay_ms: int, costs: t.Mapping[str, Cost]) -> None:
    ours = [cost for kind, cost in costs.items() if kind not in RIVALS]
    for kind, cost in costs.items():
        line = f"{name:19}{kind:9}{delay_ms:3}{cost.path_s:7.1f}{cost.main_s:7.1f}{cost.workers_s:8.1f}"
        line += f"{cost.hosts_s:7.1f}{cost.waits_s:7.1f}{cost.cpu_s:7.1f}{cost.runs:6.0f}{cost.mb:8.2f}"
        line += f"{cost.wall_s:7.1f}{cost.load:6.1f}"
        if kind in RIVALS:
            line += "   ".join(f"{own.path_s / cost.path_s:9.2f}" for own in ours)
        print(line, flush=True)


def prepare_controller() -> None:
    (WORK / "sockets").mkdir(parents=True)
    CONTROLLER.mkdir()
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", WORK / "key")
    settings = ["User deploy", f"IdentityFile {WORK}/key", "StrictHostKeyChecking no", "UserKnownHostsFile /dev/null"]
    (WORK / "ssh_config").write_text("\n".join([*settings, "LogLevel ERROR", ""]))
    # At Ansible's default interval, the controller's processor time would grow with the wall time.
    (WORK / "ansible.cfg").write_text("[defaults]\ninternal_poll_interval = 0.02\n")
    for name in ("ANSIBLE_CALLBACK_PLUGINS", "PYTHONDONTWRITEBYTECODE", "PYTHONPATH"):
        os.environ.pop(name, None)
    os.environ.update(
        ANSIBLE_CONFIG=f"{WORK}/ansible.cfg",
        ANSIBLE_PIPELINING="1",
        ANSIBLE_SSH_COMMON_ARGS=f"-F {WORK}/ssh_config",
        ANSIBLE_SSH_CONTROL_PATH_DIR=f"{WORK}/sockets",
    )


def report(clusters: t.Mapping[str, Cluster], name: str, options: argparse.Namespace) -> bool:
    """Measure and print one job, and tell whether it has worked."""
    job = JOBS[name]
    taking_part = [cluster for side, cluster in clusters.items() if side in ("tree", *job.rivals)]
    try:
        for delay_ms in options.delays[:1] if job.is_once else options.delays:
            print_costs(name, delay_ms, measure_all(taking_part, name, delay_ms, options.rounds if job.is_idle else 1))
    except JobError as error:
        print(error, file=sys.stderr, flush=True)
        return False
    return True


def compare(options: argparse.Namespace) -> int:
    """Print the costs of the jobs, and return 1 if one has failed."""
    chosen = set(options.jobs or JOBS)
    asked = {rival for name in chosen for rival in JOBS[name].rivals if rival in options.beside}
    chosen |= {"first_site", *(JOBS[name].needs for name in chosen)}
    prepare_controller()
    clusters = {}
    for side in ("tree", *sorted(asked)):
        clusters[side] = Cluster(side, options)
        machine("freeze", *clusters[side].hosts)
    print(f"{options.hosts} hosts, an archive of {options.archive_mb} MB, commit {options.commit}")
    print(HEADING, flush=True)
    status = 0
    for name in filter(chosen.__contains__, JOBS):
        if not report(clusters, name, options):
            status = 1
            if name == "first_site":
                break
    return status


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"by default all, in this order: {', '.join(JOBS)}")
    parser.add_argument("--hosts", type=int, default=3, choices=range(3, MOST_HOSTS + 1, 2), help="scale adds two")
    parser.add_argument(
        "--delays",
        type=lambda text: list(map(int, text.split(","))),
        default=[0],
        help="milliseconds for a round trip between controller and hosts, with commas; default: 0",
    )
    parser.add_argument("--commit", default=COMMIT, help="default: %(default)s")
    parser.add_argument("--beside", type=lambda text: text.split(","), default=RIVALS, help="rivals, with commas")
    parser.add_argument("--archive-mb", type=int, default=100, help="0 for the stand-in alone; default: %(default)s")
    parser.add_argument("--rounds", type=int, default=1, help="take the median of the jobs that change nothing")
    options = parser.parse_args()
    if unknown := [*(set(options.jobs) - set(JOBS)), *(set(options.beside) - {*RIVALS, ""})]:
        parser.error(f"no such job or rival: {', '.join(unknown)}; --help lists them")
    return options


def main() -> int:
    options = parse_options()
    if "LAB_HOSTS_IMAGE" not in os.environ:
        status = in_a_box(str(Path(__file__).resolve()), *sys.argv[1:], LAB_HOSTS_SIZE="24g")
        return 0 if status == 77 else status
    return compare(options)


if __name__ == "__main__":
    sys.exit(main())
