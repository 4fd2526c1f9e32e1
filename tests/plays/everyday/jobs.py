# SPDX-License-Identifier: GPL-3.0-or-later
"""The everyday jobs. Each prepares its work, and returns its command and an independent test that the work is done."""

from __future__ import annotations

import typing as t

from tests.faults.soak.cluster import NAME
from tests.plays.everyday.cluster import HANDLER, PATIENCE, Site
from tests.support.advice import Command

Hosts = t.Sequence[str]


class Work(t.NamedTuple):
    """``is_done`` gets the hosts that the successful run had. ``abandon`` takes back the preparation of another run."""

    command: Command
    is_done: t.Callable[[Hosts], bool]
    abandon: t.Callable[[], object] = lambda: None


def _limit(hosts: Hosts) -> tuple[str, ...]:
    return ("--limit", ",".join(hosts)) if hosts else ()


def _changes(site: Site, read: t.Callable[[str], str]) -> t.Callable[[Hosts], bool]:
    """Return the test that each host has a value now, and another one than before."""
    before = {name: read(name) for name in site.hosts}
    return lambda hosts: all(read(name) not in ("", before[name]) for name in hosts)


def deploy(site: Site, _hosts: Hosts) -> Work:
    return Work(Command("site", PATIENCE), lambda hosts: all(map(site.identify_process, hosts)))


def show_status(_site: Site, _hosts: Hosts) -> Work:
    return Work(Command("status"), lambda _hosts: True)


def run_handler(site: Site, hosts: Hosts) -> Work:
    return Work(Command(HANDLER, _limit(hosts or [site.leader.name])), _changes(site, site.identify_process))


def restart(site: Site, hosts: Hosts) -> Work:
    command = Command("rolling_restart", (*PATIENCE, "-e", f"rolling_all={NAME}", *_limit(hosts)))
    return Work(command, _changes(site, site.identify_process))


def upgrade(site: Site, _hosts: Hosts) -> Work:
    """Upgrade all hosts, because the next pair needs one version."""
    old = site.variables["eventstore_version"]
    series, _dot, number = old.rpartition(".")
    new = f"{series}.{int(number) + 1}"
    site.use_version(new)
    return Work(
        Command("rolling_upgrade", (*PATIENCE, "-e", f"upgrade_accept={new}")),
        lambda hosts: all(f"/{new}/" in site.identify_process(name) for name in hosts),
        lambda: site.use_version(old),
    )


def renew(site: Site, _hosts: Hosts) -> Work:
    command = Command("renew_certificates", (*PATIENCE, "-e", "renew_days=400"))
    return Work(command, _changes(site, site.fetch_certificate))


def patch(site: Site, hosts: Hosts) -> Work:
    """Let the updates need a reboot: on the given hosts, or else on one follower."""
    rebooted = [site.hosts[name] for name in hosts] or [site.bystander]
    for host in rebooted:
        host.shell("touch /run/reboot-required")
    has_booted = _changes(site, lambda name: site.hosts[name].read_boot_id())
    return Work(
        Command("patch", (*PATIENCE, *_limit(hosts))),
        lambda _hosts: has_booted([host.name for host in rebooted]),
        lambda: [host.shell("rm -f /run/reboot-required") for host in rebooted],
    )


def move_leader(site: Site, _hosts: Hosts) -> Work:
    former = site.leader.name
    return Work(Command("move_leader", PATIENCE), lambda _hosts: site.find_host("leader").name != former)


def back_up(site: Site, _hosts: Hosts) -> Work:
    def list_backups() -> set[str]:
        running = [host for host in site.hosts.values() if host.runs()]
        return {line for host in running for line in host.shell("find /backup/ -name writer.chk").splitlines()}

    before = list_backups()
    return Work(Command("backup"), lambda _hosts: bool(list_backups() - before))


def move_data(site: Site, hosts: Hosts) -> Work:
    """Move to the directories that the state has planned."""

    def has_moved(name: str) -> bool:
        planned = site.members[name].get("eventstore_data_dir")
        return not planned or f"{planned}/" in site.hosts[name].list_open_files()

    return Work(Command("move_data", (*PATIENCE, *_limit(hosts))), lambda hosts: all(map(has_moved, hosts)))


JOBS: dict[str, t.Callable[[Site, Hosts], Work]] = {
    "site": deploy,
    "status": show_status,
    "handler": run_handler,
    "restart": restart,
    "upgrade": upgrade,
    "renew": renew,
    "patch": patch,
    "move_leader": move_leader,
    "backup": back_up,
    "move_data": move_data,
}
