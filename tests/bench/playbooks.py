# SPDX-License-Identifier: GPL-3.0-or-later
"""What the everyday playbooks and the modules cost on hosts with systemd, over OpenSSH with pipelining, sudo and TLS.

``python tests/bench/playbooks.py [--hosts 9] [JOB ...]``, as root. The working tree takes turns with these rivals, each
of which has its own cluster of stand-ins, and is frozen meanwhile:

  commit     an earlier commit
  plain      plays/plain.yml: a plain role, or the built-in module for the same purpose
  generated  the working tree with generated secrets in place of those in the inventory, for site and status

CPU is the processor time of the controller and of all logins on the hosts, without the servers. It includes the start
of Ansible, which the job ping shows. MB is what the controller sends. A rival's line ends with the tree's figures as
multiples of its own. Runs and MB repeat; on busy cores CPU varies by a third.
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
import ssl
import statistics
import subprocess
import sys
import tarfile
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
from tests.doubles.hosts.machines import wait
from tests.support import releases

COMMIT = "d71b68fc"
OLD, NEW = "24.10.13", "24.10.14"
RIVALS = ("commit", "plain", "generated")
PLAYS = Path(__file__).resolve().with_name("plays")
WORK, GROUPS = Path("/run/bench"), Path("/sys/fs/cgroup")
NETWORK, MOST_HOSTS = "192.168.1", 17
ADMIN = {"eventstore_admin_password": "correct-horse-battery"}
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
    """Of one run, summed over the hosts; or the state of the counters."""

    controller_s: float
    hosts_s: float
    runs: float
    mb: float
    wall_s: float

    @property
    def cpu_s(self) -> float:
        return self.controller_s + self.hosts_s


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


def read_cpu_s(group: Path) -> float:
    """Return the processor time of a control group; 0 if it has not begun."""
    stat = group / "cpu.stat"
    return int(stat.read_text().split()[1]) / 1e6 if stat.exists() else 0.0


class Cluster:
    """The hosts and the inventory of the working tree or of a rival, named ``side``."""

    def __init__(self, side: str, options: argparse.Namespace) -> None:
        self.side, self.version, self.is_stopped = side, OLD, True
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
        elif side != "generated":
            self.play("eventstore.cluster.certificates", "-e", "new_ca=true")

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
        archive, checksum = make_archive(self.version, self._archive_mb)
        variables = {
            "ansible_become": True,
            "ansible_python_interpreter": "/usr/bin/python3",
            "eventstore_version": self.version,
            "eventstore_archive": str(archive),
            "eventstore_archive_checksum": checksum,
            "eventstore_cluster_name": "orders",
            "eventstore_discovery": "seeds",
            "eventstore_database_options": {"EnableAtomPubOverHttp": True},
            "eventstore_users": [OPS],
            **({} if self.side == "generated" else ADMIN),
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
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(self._collections)}
        before = self._read_counters()
        done = subprocess.run(
            command, cwd=self.folder, env=environment, input="", capture_output=True, text=True, check=False
        )
        cost = Cost(*(now - then for now, then in zip(self._read_counters(), before)))
        if done.returncode:
            raise SystemExit(f"{done.stdout}{done.stderr}{self.side}: {' '.join(command)} has failed")
        return cost, done.stdout

    def _read_counters(self) -> Cost:
        logins = [GROUPS / host / group for host in self.hosts for group in ("system.slice/ssh.service", "user.slice")]
        return Cost(
            read_cpu_s(GROUPS / "controller"),
            sum(map(read_cpu_s, logins)),
            sum(Path(f"/run/lab-hosts/{host}/upper{count_modules.RUNS}").stat().st_size for host in self.hosts),
            int(Path(f"/sys/class/net/br-{NETWORK}/statistics/tx_bytes").read_text()) / 1e6,
            time.monotonic(),
        )

    @contextlib.contextmanager
    def take_turn(self) -> t.Iterator[None]:
        """Let the hosts run meanwhile. Nodes that were frozen may hold an election first."""
        machine("thaw", *self.hosts)
        if not self.is_stopped:
            wait(f"the nodes of {self.side} are in sync", self._is_settled, timeout=120, pause=0.5)
        yield
        machine("freeze", *self.hosts)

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
        curl += ["--cacert", f"{self.folder}/certificates/ca/ca.crt", "--retry-delay", "1", "--data", events]
        curl += ["--user", f"admin:{ADMIN['eventstore_admin_password']}"]
        stream = f"https://{next(iter(self.hosts.values()))}:2113/streams/orders"
        run(*curl, "--header", "Content-Type: application/vnd.eventstore.events+json", stream)

    def offer_update(self) -> None:
        for host in self.hosts:
            on(host, _OFFER_UPDATE)

    def choose_new_version(self) -> None:
        self.version = NEW


class Job(t.NamedTuple):
    """A playbook with its extra ``variables``; without one, the task of plays/modules.yml that has the job's tag.

    ``needs``: a job without which this one, or those after it, would fail. ``is_idle``: it must change nothing.
    """

    playbook: str = ""
    variables: t.Mapping[str, object] | None = None
    rivals: tuple[str, ...] = ("commit",)
    prepare: t.Callable[[Cluster], None] | None = None
    needs: str = ""
    is_idle: bool = False


WITH_PLAIN = ("commit", "plain")
JOBS = {
    "first_site": Job("site", rivals=RIVALS),
    "ping": Job(rivals=(), is_idle=True),
    "site": Job("site", rivals=RIVALS, is_idle=True),
    "status": Job("status", rivals=("commit", "generated"), is_idle=True),
    "es_config": Job(rivals=WITH_PLAIN),
    "es_watchdog": Job(rivals=WITH_PLAIN),
    "es_gossip_facts": Job(rivals=WITH_PLAIN, is_idle=True),
    "es_service": Job(rivals=WITH_PLAIN, is_idle=True),
    "es_service_restart": Job(rivals=WITH_PLAIN),
    "users": Job("users", {"eventstore_users": [OPS, SHOP]}),
    "definitions": Job("definitions", {"eventstore_subscriptions": [{"stream": "orders", "group": "invoicing"}]}),
    "drift": Job("drift", is_idle=True),
    "backup": Job("backup", prepare=Cluster.append_event),
    "backups": Job("backups", needs="backup", is_idle=True),
    "support_bundle": Job("support_bundle", {"support_directory": "{{ inventory_dir }}"}),
    "renew_certificates": Job("renew_certificates", {"renew_days": 4000}),
    "rolling_restart": Job("rolling_restart", {"rolling_all": "orders"}, WITH_PLAIN),
    "rolling_upgrade": Job("rolling_upgrade", {"upgrade_accept": NEW}, WITH_PLAIN, Cluster.choose_new_version),
    "patch": Job("patch", prepare=Cluster.offer_update),
    "restore": Job(
        "restore", {"backup_name": "latest", "stop_cluster": "orders"}, prepare=Cluster.append_event, needs="backup"
    ),
    "stop": Job("stop", {"stop_cluster": "orders"}, needs="start"),
    "start": Job("start", needs="stop"),
    "scale": Job("scale", prepare=lambda cluster: cluster.add_hosts(2)),
}


def measure(cluster: Cluster, name: str) -> Cost:
    job = JOBS[name]
    if cluster.side == "plain" or not job.playbook:
        arguments = [str(PLAYS / ("plain.yml" if cluster.side == "plain" else "modules.yml")), "--tags", name]
    else:
        arguments = [f"eventstore.cluster.{job.playbook}", "-e", json.dumps(job.variables or {})]
    with cluster.take_turn():
        if job.prepare:
            job.prepare(cluster)
        cost, output = cluster.play(*arguments)
    cluster.is_stopped = name == "stop"
    if job.is_idle and re.search(r" changed=[1-9]", output):
        raise SystemExit(f"{output}{cluster.side}: expected no change from {name}")
    return cost


def format_line(name: str, side: str, cost: Cost, ours: Cost | None) -> str:
    line = f"{name:19}{side:10}{cost.cpu_s:7.1f}{cost.controller_s:12.1f}{cost.hosts_s:7.1f}"
    line += f"{cost.runs:6.0f}{cost.mb:9.2f}{cost.wall_s:8.1f}"
    pairs = [(ours.cpu_s, cost.cpu_s), (ours.runs, cost.runs), (ours.mb, cost.mb)] if ours else []
    return line + "".join(f"{own / other:8.2f}" if other else f"{'-':>8}" for own, other in pairs)


def prepare_controller() -> None:
    (WORK / "sockets").mkdir(parents=True)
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


def compare(options: argparse.Namespace) -> None:
    chosen = set(options.jobs or JOBS)
    asked = {rival for name in chosen for rival in JOBS[name].rivals if rival in options.beside}
    chosen |= {"first_site", *(JOBS[name].needs for name in chosen)}
    prepare_controller()
    clusters: dict[str, Cluster] = {}
    print(f"{options.hosts} hosts, an archive of {options.archive_mb} MB, commit {options.commit}")
    print(f"{'job':19}{'of':10}  CPU s  controller  hosts  runs       MB  wall s   x CPU  x runs    x MB", flush=True)
    for name in filter(chosen.__contains__, JOBS):
        costs: dict[str, list[Cost]] = {side: [] for side in ("tree", *filter(asked.__contains__, JOBS[name].rivals))}
        for _round in range(options.rounds if JOBS[name].is_idle else 1):
            for side, found in costs.items():
                if side not in clusters:
                    clusters[side] = Cluster(side, options)
                found.append(measure(clusters[side], name))
        medians = {side: Cost(*map(statistics.median, zip(*found))) for side, found in costs.items()}
        for side, cost in medians.items():
            print(format_line(name, side, cost, None if side == "tree" else medians["tree"]), flush=True)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"by default all, in this order: {', '.join(JOBS)}")
    parser.add_argument("--hosts", type=int, default=3, choices=range(3, MOST_HOSTS + 1, 2), help="scale adds two")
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
    compare(options)
    return 0


if __name__ == "__main__":
    sys.exit(main())
