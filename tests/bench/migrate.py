# SPDX-License-Identifier: GPL-3.0-or-later
"""The outage of playbook migrate, beside that of the same steps by hand with ssh and rsync, and with ten times the log.

``ARCHIVES=DIR python tests/bench/migrate.py [MiB] [--once]``; exit 1 over a bar. DIR has the vendor's archives of 3.4.0
and 5.0.11 for Linux, as the stand-in builds no index. Without them, or without machines, it says so and measures
nothing. ``--once`` only compares one outage with its estimate.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import statistics
import subprocess
import sys
import time
import typing as t
import urllib.request
import uuid
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from tests.doubles.hosts.company import DEPENDS, in_a_box, machine, on, run
from tests.support.lab_site import OPEN, wait_for
from tests.support.watcher import Writer, locate_longest_pause

OLD = {f"old{number}": f"192.168.1.2{number}" for number in (1, 2, 3)}
NEW = {f"new{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
VERSIONS = {"old": "3.4.0", "new": "5.0.11"}
FOLDER, DB, CONFIG = Path("/run/bench"), "/var/lib/eventstore", "/etc/eventstore/database.yaml"
SSH = f"-i {FOLDER}/key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error"
SHARED = "-o ControlMaster=auto -o ControlPersist=900s"
MIB, EVENT_BYTES, BATCH = 1024 * 1024, 8192, 32
HAND_BAR, GROWTH_BAR, MOVED_BAR, ESTIMATE_BAR = 1.5, 1.2, 0.03, 0.25


class Outage(t.NamedTuple):
    """``cpu_s``: of all hosts and the controller, during the outage. ``lost``: acknowledged events.

    ``server_s``: the last part of the outage, from the start of the second new process to the first write.
    ``expected_s``: what the playbook had estimated; 0 for a switch by hand.
    """

    seconds: float
    cpu_s: float
    lost: int
    server_s: float
    expected_s: float

    @property
    def is_misjudged(self) -> bool:
        return abs(self.expected_s / self.seconds - 1) > ESTIMATE_BAR


def main() -> int:
    if "LAB_HOSTS_IMAGE" in os.environ:
        size = int(next((word for word in sys.argv[1:] if word != "--once"), 40)) * MIB
        deploy()
        fill(size)
        return measure_once() if "--once" in sys.argv else measure(size)
    if not all(map(find_archive, VERSIONS.values())):
        print(f"not measured: set ARCHIVES to a directory with the archives of {' and '.join(VERSIONS.values())}")
        return 0
    status = in_a_box(__file__, *sys.argv[1:], depends=f"{DEPENDS}, rsync", LAB_HOSTS_SIZE="12g", LAB_HOSTS_DATA="3g")
    return 0 if status == 77 else status


def find_archive(version: str) -> Path | None:
    return next(Path(os.environ.get("ARCHIVES", os.devnull)).absolute().glob(f"*-v{version}.tar.gz"), None)


def measure_once() -> int:
    outage = watch("migrate", lambda: play("migrate", "stop_cluster=old"))
    return int(outage.is_misjudged or outage.lost > 0)


def measure(size: int) -> int:
    by_hand = watch("by hand", switch_by_hand)
    reset()
    small = watch("migrate", lambda: play("migrate", "stop_cluster=old"))
    reset()
    fill(9 * size)
    play("migrate")
    fill(size // 10)
    received = count_received()
    play("migrate")
    moved = max(now - then for now, then in zip(count_received(), received)) / (10 * size)
    print(f"a preparation after 1 % of growth moves {moved:.1%} of the log  (bar {MOVED_BAR:.0%})", flush=True)
    large = watch("migrate, ten times the log", lambda: play("migrate", "stop_cluster=old"), is_due=False)
    print(f"migrate / by hand             {small.seconds / by_hand.seconds:5.2f}  (bar {HAND_BAR:g})")
    growth = (large.seconds - large.server_s) / (small.seconds - small.server_s)
    print(f"ten times the log / migrate   {growth:5.2f}  (bar {GROWTH_BAR:g}, without the server's start)")
    over = (small.seconds > HAND_BAR * by_hand.seconds, growth > GROWTH_BAR, moved > MOVED_BAR)
    return int(
        any(over) or small.is_misjudged or large.is_misjudged or any(outage.lost for outage in (by_hand, small, large))
    )


def deploy() -> None:
    FOLDER.mkdir()
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", FOLDER / "key")
    machine("create", *map("=".join, {**OLD, **NEW}.items()))
    login = (
        f"umask 077; mkdir -p ~/.ssh {FOLDER}; cat >{FOLDER}/key; ssh-keygen -y -f {FOLDER}/key >~/.ssh/authorized_keys"
    )
    for name in (*OLD, *NEW):
        on(name, f"HOME=/root; {login}; systemctl start ssh", (FOLDER / "key").read_text())
    inventory = {}
    for group, hosts in (("old", OLD), ("new", NEW)):
        archive = t.cast("Path", find_archive(VERSIONS[group]))
        variables = {
            "ansible_user": "root",
            "ansible_python_interpreter": "/usr/bin/python3",
            "eventstore_cluster_name": group,
            "eventstore_version": VERSIONS[group],
            "eventstore_discovery": "seeds",
            **OPEN,
            "eventstore_archive": str(archive),
            "eventstore_archive_checksum": f"sha256:{hashlib.sha256(archive.read_bytes()).hexdigest()}",
            "eventstore_database_options": {"GossipTimeoutMs": 10000, "IntTcpHeartbeatTimeout": 10000},
        }
        inventory[group] = {"vars": variables, "hosts": {name: {"ansible_host": ip} for name, ip in hosts.items()}}
    inventory["new"]["vars"] |= {"eventstore_migrate_from": "old", "eventstore_cluster_mode": "nodes"}
    (FOLDER / "hosts.yml").write_text(json.dumps(inventory))
    play("site", group="old")
    play("site")


def play(playbook: str, *options: str, group: str = "new") -> str:
    command = ["ansible-playbook", "-i", f"{FOLDER}/hosts.yml", f"{ROOT}/playbooks/{playbook}.yml"]
    for option in (f"eventstore_inventory_group={group}", *options):
        command += ["-e", option]
    settings = {"SSH_ARGS": f"{SSH} {SHARED}", "SSH_CONTROL_PATH_DIR": "/run/control", "PIPELINING": "1"}
    return run("env", *(f"ANSIBLE_{name}={value}" for name, value in settings.items()), *command)


def on_each(hosts: t.Mapping[str, str], script: str) -> list[str]:
    """Run a script on all hosts at once, over ssh, and return what each prints."""
    ssh = ["ssh", *f"{SSH} {SHARED} -o ControlPath=/run/ssh-%C".split()]
    jobs = [
        subprocess.Popen([*ssh, f"root@{ip}", f"set -e; {script}"], stdout=subprocess.PIPE, text=True)
        for ip in hosts.values()
    ]
    printed = [job.communicate()[0] for job in jobs]
    assert not any(job.returncode for job in jobs), script
    return printed


def fill(size: int) -> None:
    """Write so many bytes of events to the old cluster."""
    for number in range(max(1, size // (EVENT_BYTES * BATCH))):
        data = ({"text": os.urandom(EVENT_BYTES // 2).hex()} for _event in range(BATCH))
        body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "filled", "data": each} for each in data])
        url = f"http://{OLD['old1']}:2113/streams/filled-{number % 100}"
        request = urllib.request.Request(url, body.encode(), {"Content-Type": "application/vnd.eventstore.events+json"})
        wait_for(lambda request=request: is_accepted(request))  # type: ignore[misc]


def is_accepted(request: urllib.request.Request) -> bool:
    try:
        urllib.request.urlopen(request, timeout=30).close()
    except OSError:
        return False
    return True


def switch_by_hand() -> None:
    """Switch to nodes that have a copy and its index."""
    on_each(OLD, "systemctl -q disable --now es-old")
    ends = on_each(OLD, f"od -An -td8 {DB}/epoch.chk {DB}/writer.chk")
    best = max(zip(([*map(int, end.split())] for end in ends), OLD.values()))[1]
    copy = f"rsync -e 'ssh {SSH}' -tI --inplace {best}:{DB}/"
    last = f"$(ls {DB} | grep ^chunk- | tail -n 1)"
    on_each(NEW, f"{copy}'*.chk' {DB}; {copy}{last} {DB}; rm {CONFIG}.hold; systemctl start es-new-database")


def reset() -> None:
    """Run the old cluster again, beside an empty new one."""
    on_each(NEW, f"systemctl stop es-new-database; rm -rf {DB}/* {CONFIG}.migration* {CONFIG}.data {CONFIG}.history")
    on_each(NEW, "systemctl start es-new-database")
    on_each(OLD, f"rm -f {CONFIG}.hold; systemctl -q enable --now es-old")
    play("start")
    play("start", group="old")


def watch(title: str, switch: t.Callable[[], str | None], *, is_due: bool = True) -> Outage:
    """Return the longest pause of the clients' writes. ``is_due``: a preparation has to come first."""
    if is_due:
        play("migrate")
    on_each({**OLD, **NEW}, "true")  # the operator has logged in before
    samples: list[tuple[float, float]] = []

    class Client(Writer):
        def _append(self, address: str, event_id: str) -> bool:
            samples.append((time.monotonic(), count_cpu_s()))
            return super()._append(address, event_id)

    addresses = [f"{ip}:2113" for ip in (*OLD.values(), *NEW.values())]
    with contextlib.ExitStack() as running:
        # One for each node: 5.0.11 may never answer a request that arrives just before it becomes master.
        writers = [running.enter_context(Client([address])) for address in addresses]
        wait_for(lambda: any(writer.acknowledged for writer in writers))
        estimate = re.search(r"Expected outage: about (\d+) (s|min)", switch() or "")
        before = sum(len(writer.acknowledged) for writer in writers)
        wait_for(lambda: sum(len(writer.acknowledged) for writer in writers) > before + 20)
    began, ended = locate_longest_pause(writers)
    lost = sum(len(writer.lost(f"{NEW['new1']}:2113")) for writer in writers)
    used = [cpu_s for at, cpu_s in samples if began <= at <= ended]
    starts = on_each(NEW, "systemctl show --value -p ExecMainStartTimestampMonotonic es-new-database")
    server_s = ended - statistics.median(map(int, starts)) / 10**6
    expected_s = int(estimate[1]) * (60 if estimate[2] == "min" else 1) if estimate else 0
    outage = Outage(ended - began, used[-1] - used[0], lost, server_s, expected_s)
    parts = f"{server_s:4.1f} s of it for the server's start, {outage.cpu_s:5.1f} CPU s"
    print(f"{title:28}  outage {outage.seconds:5.1f} s, {parts}, {outage.lost} events lost", flush=True)
    if estimate:
        error = expected_s / outage.seconds - 1
        print(f"{'':26}  estimate {expected_s:5.1f} s, {error:+.0%}  (bar {ESTIMATE_BAR:.0%})", flush=True)
    return outage


def count_cpu_s() -> float:
    return int(re.findall(r"usage_usec (\d+)", Path("/sys/fs/cgroup/cpu.stat").read_text())[0]) / 10**6


def count_received() -> list[int]:
    """Return the bytes that each new host has received."""
    return list(map(int, on_each(NEW, "cat /sys/class/net/e*/statistics/rx_bytes")))


if __name__ == "__main__":
    sys.exit(main())
