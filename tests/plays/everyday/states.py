# SPDX-License-Identifier: GPL-3.0-or-later
"""The table: the ordinary states of a cluster, each with the jobs in which it can matter.

To add a state, write a generator that causes it, yields the hosts to which jobs are limited, and then ends it. The job
may have ended it already. A limit saves time where the state concerns one host; with none, a job runs on all.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from datetime import datetime, timedelta, timezone

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from ansible_collections.eventstore.cluster.plugins.module_utils.config import cluster_secrets
from tests.faults.soak.cluster import WORK
from tests.faults.soak.hosts import Host
from tests.faults.soak.runs import Gate, wait
from tests.faults.soak.troubles import restart_machines
from tests.plays.everyday.cluster import CONFIG, REPLICA, SECRETS, Site

Phases = t.Iterator[list[str]]


class State(t.NamedTuple):
    """``is_healthy``: status must succeed; otherwise it must fail.

    ``needs_person``: the job, or * for all, that knows no command to end the state, and may simply refuse.
    ``may_discard``: the operator also follows advice that gives up a host's data.
    """

    enter: t.Callable[[Site], t.ContextManager[list[str]]]
    jobs: list[str]
    is_healthy: bool
    needs_person: str
    may_discard: bool


STATES: dict[str, State] = {}
# What CI runs.
SAMPLE = ("rebooted/status", "rebooted/renew", "hung_follower/restart", "full_disk/move_data")


def state(
    jobs: str, *, is_healthy: bool = False, needs_person: str = "", may_discard: bool = False
) -> t.Callable[..., None]:
    def register(phases: t.Callable[[Site], Phases]) -> None:
        STATES[phases.__name__] = State(
            contextlib.contextmanager(phases), jobs.split(), is_healthy, needs_person, may_discard
        )

    return register


def list_pairs() -> list[str]:
    return [f"{name}/{job}" for name, found in STATES.items() for job in found.jobs]


def _await_dead(site: Site, host: Host) -> None:
    site.clients.excused.add(host.name)
    wait(f"the others give up {host.name}", lambda: site.is_given_up(host.name))


@contextlib.contextmanager
def _changed_file(host: Host, path: str, content: bytes) -> t.Iterator[None]:
    """Give a file another content, and take that back unless a job has written the file."""
    before = host.locate(path).read_bytes()
    host.locate(path).write_bytes(content)
    yield
    if host.locate(path).read_bytes() == content:
        host.locate(path).write_bytes(before)


@contextlib.contextmanager
def _aged_certificate(site: Site, age: timedelta, left: timedelta) -> t.Iterator[None]:
    host, now = site.victim, datetime.now(timezone.utc)
    path = site.read_setting(host, "CertificateFile")
    old = x509.load_pem_x509_certificate(host.locate(path).read_bytes())
    kept = cluster_secrets.parse(host.locate(SECRETS).read_text())
    key: t.Any = serialization.load_pem_private_key(kept.ca_key.encode(), None)
    builder = x509.CertificateBuilder(
        old.issuer, old.subject, old.public_key(), old.serial_number, now - age, now + left, list(old.extensions)
    )

    def reload() -> None:
        host.shell(f"systemctl kill --kill-who=main -s HUP {site.unit}")
        wait("the node serves its file", lambda: site.fetch_certificate(host.name) in host.locate(path).read_text())

    with _changed_file(host, path, builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)):
        reload()
        yield
    reload()


@contextlib.contextmanager
def _hung_disk(site: Site, host: Host) -> t.Iterator[None]:
    mark = f"{host.read_data_directory()}/lab-disk-hangs"
    site.clients.excused.add(host.name)
    host.shell(f"touch {mark}")
    yield
    host.shell(f"rm -f {mark}")


@contextlib.contextmanager
def _full_disks(site: Site, hosts: t.Collection[Host]) -> t.Iterator[None]:
    """Let the nodes exit at each start. The data directory becomes a disk of its own, as it may have moved."""
    full = {}
    for host in hosts:
        site.clients.excused.add(host.name)
        full[host] = directory = host.read_data_directory()
        host.shell(
            f"systemctl stop {site.unit}; cp -aT {directory} /root/data; mount -t tmpfs -o size=8m full {directory};"
            f"cp -aT /root/data {directory}; rm -r /root/data; cat /dev/zero >{directory}/filler || true;"
            f"systemctl start {site.unit} || true"
        )
    yield
    for host, directory in full.items():
        if host.read_data_directory() == directory:
            host.shell(
                f"systemctl stop {site.unit}; rm {directory}/filler; cp -aT {directory} /root/data; umount {directory};"
                f"cp -aT /root/data {directory}; rm -r /root/data; systemctl start {site.unit}"
            )


def _plan_new_disks(site: Site, hosts: t.Iterable[Host]) -> None:
    for host in hosts:
        site.members[host.name]["eventstore_data_dir"] = f"/srv/disk{next(site.numbers)}"


@state("status renew site handler restart patch backup", is_healthy=True)
def rebooted(site: Site) -> Phases:
    restart_machines(site, list(site.hosts.values()), orderly=True)
    site.settle()
    yield [site.victim.name]


@state("status restart handler patch upgrade renew move_leader backup")
def hung_follower(site: Site) -> Phases:
    site.victim.shell(f"systemctl kill -s STOP {site.unit}")
    _await_dead(site, site.victim)
    yield [site.victim.name]
    site.victim.shell(f"systemctl kill -s CONT {site.unit}")


@state("move_data")
def full_disk(site: Site) -> Phases:
    with _full_disks(site, [site.victim]):
        _plan_new_disks(site, [site.victim])
        yield []


@state("move_data")
def full_disks_without_quorum(site: Site) -> Phases:
    with _full_disks(site, [site.victim, site.bystander]):
        _plan_new_disks(site, [site.victim, site.bystander])
        yield []


@state("move_data")
def interrupted_move_off_a_full_disk(site: Site) -> Phases:
    with _full_disks(site, [site.victim]):
        _plan_new_disks(site, [site.victim])
        run = site.begin("move_data", gate=Gate("Write the server configuration"))
        if run.await_gate():
            run.kill()
        yield []


@state("status restart backup move_leader", needs_person="*")
def full_disk_without_another(site: Site) -> Phases:
    with _full_disks(site, [site.victim]):
        _await_dead(site, site.victim)
        yield [site.bystander.name]


@state("status move_leader restart handler", needs_person="*")
def hung_disk_of_the_leader(site: Site) -> Phases:
    with _hung_disk(site, site.leader):
        yield [site.victim.name]


@state("status handler restart patch backup move_leader", needs_person="*")
def hung_disk_of_a_follower(site: Site) -> Phases:
    with _hung_disk(site, site.victim):
        site.await_events(2)
        yield [site.bystander.name]


@state("status restart patch move_leader upgrade renew")
def ending_certificate(site: Site) -> Phases:
    with _aged_certificate(site, timedelta(days=87), timedelta(days=3)):
        yield [site.bystander.name]


@state("status site", is_healthy=True)
def certificate_of_one_day(site: Site) -> Phases:
    with _aged_certificate(site, timedelta(minutes=1), timedelta(days=1)):
        yield []


@state("status restart patch upgrade backup", is_healthy=True)
def wrong_clock_of_the_controller(site: Site) -> Phases:
    (WORK / "sitecustomize.py").write_text("import time\nread = time.time\ntime.time = lambda: read() + 300\n")
    before = os.environ["PYTHONPATH"]
    os.environ["PYTHONPATH"] = f"{WORK}:{before}"
    yield [site.victim.name]
    os.environ["PYTHONPATH"] = before


@state("status site handler restart renew upgrade move_leader")
def follower_stopped_by_hand(site: Site) -> Phases:
    site.victim.shell(f"systemctl stop {site.unit}")
    _await_dead(site, site.victim)
    yield [site.victim.name]
    site.victim.shell(f"systemctl start {site.unit}")


@state("status restart upgrade renew handler backup move_leader", needs_person="*")
def voter_switched_off(site: Site) -> Phases:
    site.victim.stop()
    _await_dead(site, site.victim)
    yield [site.bystander.name]
    site.victim.boot()


@state("restart renew", is_healthy=True)
def emptied_run_and_logs(site: Site) -> Phases:
    logs = site.read_setting(site.victim, "Log")
    site.victim.shell(f"rm -rf /tmp/* /run/eventstore; find {logs} -type f -delete")
    yield [site.victim.name]


@state("site handler restart patch", is_healthy=True)
def deleted_log_directory(site: Site) -> Phases:
    logs = site.read_setting(site.victim, "Log")
    owner = site.victim.shell(f"stat -c %u:%g {logs}; rm -r {logs}")
    yield [site.victim.name]
    site.victim.shell(f"mkdir -p {logs}; chown {owner} {logs}")


@state("restart", is_healthy=True)
def log_directory_made_by_root(site: Site) -> Phases:
    logs = site.read_setting(site.victim, "Log")
    owner = site.victim.shell(f"stat -c %u:%g {logs}; rm -r {logs}; mkdir {logs}")
    yield [site.victim.name]
    site.victim.shell(f"chown -R {owner} {logs}")


@state("site handler restart patch", is_healthy=True, needs_person="handler")
def misspelt_option(site: Site) -> Phases:
    with _changed_file(site.victim, CONFIG, site.victim.locate(CONFIG).read_bytes() + b"StatsPeriodSek: 60\n"):
        yield [site.victim.name]


@state("restart", is_healthy=True)
def option_added_by_hand(site: Site) -> Phases:
    with _changed_file(site.victim, CONFIG, site.victim.locate(CONFIG).read_bytes() + b"StatsPeriodSec: 60\n"):
        yield [site.victim.name]


@state("status site restart backup move_leader", is_healthy=True, needs_person="*")
def outdated_admin_password(site: Site) -> Phases:
    site.variables["eventstore_admin_password"] = "of-a-former-cluster"  # noqa: S105 -- of no real one
    yield [site.leader.name]
    del site.variables["eventstore_admin_password"]


@state("patch", is_healthy=True, needs_person="*")
def unreachable_package_repository(site: Site) -> Phases:
    with _changed_file(site.victim, "/etc/apt/sources.list", b"deb [trusted=yes] file:/srv/missing ./\n"):
        yield [site.victim.name]


@state("status restart renew", is_healthy=True)
def follower_without_secrets(site: Site) -> Phases:
    site.victim.shell(f"mv {SECRETS} /root/secrets")
    yield [site.victim.name]
    site.victim.shell(f"mv /root/secrets {SECRETS}")


@state("status restart patch move_leader handler")
def replica_cut_off(site: Site) -> Phases:
    replica = site.add_replica()
    replica.cut()
    _await_dead(site, replica)
    yield []
    replica.heal()


@state("status restart move_leader")
def replica_of_another_team(site: Site) -> Phases:
    site.add_replica()
    own = site.members.pop(REPLICA)
    yield [site.victim.name]
    site.members[REPLICA] = own


@state("status site restart patch renew handler move_leader backup move_data upgrade", may_discard=True)
def replica_switched_off(site: Site) -> Phases:
    replica = site.add_replica()
    replica.stop()
    _await_dead(site, replica)
    yield []
    replica.boot()
