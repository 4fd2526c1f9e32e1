# SPDX-License-Identifier: GPL-3.0-or-later
"""The drills of the guide to recovery. Each begins with the command of its row, and goes on as the messages say."""

from __future__ import annotations

import contextlib
import posixpath
import re
import shutil
import typing as t

from tests.faults.soak.checks import settle
from tests.faults.soak.cluster import DATA_DISK, NAME, OLDER, VERSIONS, WORK, Cluster
from tests.faults.soak.following import get_out
from tests.faults.soak.hosts import BACKUP_DISK, Host, install
from tests.faults.soak.invariants import Broken, Finding, Undecided
from tests.faults.soak.nights import back_up
from tests.faults.soak.restores import accept_restore
from tests.faults.soak.runs import Gate, wait, watch
from tests.faults.soak.services import STOP_CLUSTER, more_machines
from tests.faults.soak.steps import MACHINES, Step
from tests.faults.soak.troubles import restart_machines
from tests.support.advice import Command, read_advice

JOIN_S = 30  # after a playbook has ended with 0
# The parts of the root disk to which playbooks and nodes write. The disks of all machines share one file system, so
# these get a small one of their own.
WRITTEN = "/etc/eventstore /etc/systemd/system /var/log/eventstore /root /tmp /var/tmp"
CAUSES = {"full": "is full", "read-only": "cannot be written", "no-python": "has no python3"}


def lose(cluster: Cluster, step: Step) -> None:
    host = cluster.find_host(step.on)
    cluster.clients.excused.update(MACHINES)
    LOSSES[step.how](cluster, host)


def _lose_data(cluster: Cluster, host: Host) -> None:
    directory = host.read_data_directory()
    cluster.forget_files(host, f"{directory}/")
    host.shell(f"systemctl stop {cluster.unit}; find {directory}/ -mindepth 1 -delete")
    get_out(cluster, Command("start", ("-e", f"start_empty={host.name}")), _are_in_sync(cluster))


def _lose_root_disk(cluster: Cluster, host: Host) -> None:
    _reinstall_with_data(cluster, [host])
    disk = _find_data_disk(cluster)
    host.shell(f"find {disk} -mindepth 1 -exec chown -h 4711:4711 {{}} +")  # the number of the former account
    get_out(cluster, Command("site"), _are_in_sync(cluster))


def _lose_root_disks(cluster: Cluster, _host: Host) -> None:
    """Reinstall all machines, with the account. A colleague, whose inventory has an older version, is the first."""
    _reinstall_with_data(cluster, list(cluster.hosts.values()))
    for host in cluster.hosts.values():
        host.shell("useradd --system --create-home --home-dir /var/log/eventstore eventstore")
        host.shell(f"chown -Rh eventstore: {_find_data_disk(cluster)}")
    current, cluster.variables = cluster.variables, dict(cluster.variables)
    cluster.use_version(OLDER[cluster.setup])
    cluster.play("site", operator="second")
    cluster.variables = current
    if started := [machine for machine, host in cluster.hosts.items() if host.find_node()]:
        text = f"{OLDER[cluster.setup]} runs with the data of {current['eventstore_version']} on {', '.join(started)}"
        raise Broken("older-version", text)
    get_out(cluster, Command("site"), _are_in_sync(cluster))


def _lose_one_for_now(cluster: Cluster, host: Host) -> None:
    """Lose a machine while the others are stopped. Its successor comes later."""
    others = [machine for machine in MACHINES if machine != host.name]
    host.kill()
    for machine in others:
        cluster.hosts[machine].shell(f"systemctl stop {cluster.unit}")
    get_out(cluster, Command("start", ("-e", f"lost={host.name}")), _are_in_sync(cluster, others))
    cluster.await_events(2)
    _bring_successor(cluster, host)


def _lose_in_an_upgrade(cluster: Cluster, _host: Host) -> None:
    if second := _kill_upgrade(cluster):
        upgrade = cluster.runs[-1].command
        _reinstall(cluster, [second])
        get_out(cluster, upgrade, _are_in_version(cluster, cluster.variables["eventstore_version"]))


def _lose_majority(cluster: Cluster, survivor: Host) -> None:
    with cluster.clients.writing:  # else the last events may be lost, as the message says
        last = cluster.clients.acks[-1].event
        wait(f"{survivor.name} has the last event", lambda: last in cluster.clients.read(survivor.name))
        _reinstall(cluster, [host for host in cluster.hosts.values() if host is not survivor])
    get_out(cluster, Command("recover"), _are_in_sync(cluster), may_discard=True)


def _lose_all(cluster: Cluster, late: Host) -> None:
    """Lose all machines. Only a backup is left, and one of the new machines comes later."""
    first = [machine for machine in MACHINES if machine != late.name]
    with _restoring(cluster) as restore:
        cluster.clients.excused.update(MACHINES)
        late.kill()
        _reinstall(cluster, [cluster.hosts[machine] for machine in first])
        site = Command("site", ("--limit", ",".join(first)))
        get_out(cluster, site, lambda: not any(cluster.hosts[machine].find_node() for machine in first))
        get_out(cluster, restore, _are_in_sync(cluster, first), may_discard=True)
        _bring_successor(cluster, late)


def _lose_leaving(cluster: Cluster, _host: Host) -> None:
    """Grow to five nodes, lose the new machines, and shrink to three again."""
    added = ("node4", "node5")
    with more_machines(*added):
        cluster.members.update({machine: {} for machine in added})
        cluster.prepare("scale")
        for machine in added:
            Host(machine).kill()
            cluster.members[machine] = {"eventstore_leaving": True}
        get_out(cluster, Command("scale"), _are_in_sync(cluster), may_discard=True)
    cluster.members = {machine: cluster.members[machine] for machine in MACHINES}


def _return_after_a_restore(cluster: Cluster, host: Host) -> None:
    """Restore without a machine, which then boots with the data from before."""
    others = [machine for machine in MACHINES if machine != host.name]
    with _restoring(cluster) as restore:
        cluster.clients.excused.update(MACHINES)
        host.kill()
        without = restore._replace(arguments=(*restore.arguments, "-e", f"lost={host.name}"))
        get_out(cluster, without, _are_in_sync(cluster, others))
        host.boot()
        cluster.play("status")
        said = cluster.runs[-1].output
        is_other = any(host.name in advice.discards for advice in read_advice(said))
        has_joined = re.search(rf"history-not-recorded: .*\b{host.name}\b", said)  # it was faster than status
        if not (is_other or has_joined):
            cluster.note([Finding("advice", f"status does not name {host.name}, which was declared lost and is back")])
        _reinstall(cluster, [host])
        get_out(cluster, Command("replace", ("-e", f"lost={host.name}")), _are_in_sync(cluster))


LOSSES: dict[str, t.Callable[[Cluster, Host], None]] = {
    "data": _lose_data,
    "root-disk": _lose_root_disk,
    "root-disks": _lose_root_disks,
    "for-now": _lose_one_for_now,
    "in-upgrade": _lose_in_an_upgrade,
    "majority": _lose_majority,
    "all": _lose_all,
    "leaving": _lose_leaving,
    "returns": _return_after_a_restore,
}


def hamper(cluster: Cluster, step: Step) -> None:
    """Take the use of its root disk or of its Python from a machine, let its node start so, and give it back."""
    host = cluster.find_host(step.on)
    cluster.clients.excused.add(host.name)
    with (_without_python if step.how == "no-python" else _without_root_disk)(cluster, host, step.how):
        cluster.await_events(2)
        if not cluster.play("rolling_restart", "-e", f"rolling_all={NAME}") and step.how == "no-python":
            cluster.note([Finding("exit-code", f"rolling_restart ends with 0, and {host.name} has no Python")])
        cluster.play("status")
        for words in (f"{NAME} has quorum", CAUSES[step.how]):
            if words not in " ".join(cluster.runs[-1].output.split()):
                cluster.note([Finding("advice", f"status does not say {words!r} while {host.name} is hampered")])
    get_out(cluster, Command("start"), _are_in_sync(cluster))


@contextlib.contextmanager
def _without_root_disk(cluster: Cluster, host: Host, how: str) -> t.Iterator[None]:
    small = "/run/root-disk"
    spoil = f"cat /dev/zero >{small}/full || true" if how == "full" else f"mount -o remount,ro {small}"
    host.shell(
        f"systemctl stop {cluster.unit}; mkdir {small}; mount -t tmpfs -o size=32m root {small}\n"
        f"for path in {WRITTEN}; do\n"
        f"  mkdir -p $path {small}$path; cp -aT $path {small}$path; mount --bind {small}$path $path\n"
        "done\n"
        f"{spoil}; systemctl start {cluster.unit} || true"
    )
    yield
    host.shell(f"systemctl stop {cluster.unit}; umount -l {WRITTEN} {small}; rmdir {small}")


@contextlib.contextmanager
def _without_python(cluster: Cluster, host: Host, _how: str) -> t.Iterator[None]:
    host.shell("mv /usr/bin/python3 /usr/bin/python3.gone")
    restart_machines(cluster, [host], orderly=True)
    if cluster.setup != "managers" and not _are_in_sync(cluster, [host.name])():  # the manager is a Python program
        raise Broken("stays-down", f"the node of {host.name} needs the host's Python to start at boot")
    yield
    host.shell("mv /usr/bin/python3.gone /usr/bin/python3")


def be_colleague(cluster: Cluster, step: Step) -> None:
    """Run a playbook on another controller, with the inventory of the first day. It may be refused."""
    current, cluster.variables = cluster.variables, cluster.first_variables
    arguments = ("-e", f"rolling_all={NAME}") if step.how == "rolling_restart" else ()
    cluster.play(step.how, *arguments, operator="second")
    cluster.variables = current
    get_out(cluster, Command("site"), _are_in_sync(cluster))


def start_with_pending_change(cluster: Cluster, step: Step) -> None:
    """Start a stopped cluster while the inventory is ahead of the machines; then cut the power of all."""
    current, number = cluster.variables, next(cluster.numbers)
    name = "eventstore_log_dir" if step.how == "log" else "eventstore_data_dir"
    cluster.variables = {**current, name: f"/srv/pending-{number}"}
    cluster.clients.excused.update(MACHINES)
    for host in cluster.hosts.values():
        host.shell(f"systemctl stop {cluster.unit}")
    get_out(cluster, Command("recover" if step.how == "recover" else "start"), _are_in_sync(cluster))
    restart_machines(cluster, list(cluster.hosts.values()), orderly=False)
    settle(cluster)
    cluster.variables = current


def abandon_upgrade(cluster: Cluster, step: Step) -> None:
    """Take a half-done upgrade back, as status says. The node of its second machine runs, or is stopped."""
    version = cluster.variables["eventstore_version"]
    second = _kill_upgrade(cluster)
    if not second:
        return
    if step.how == "stopped":
        cluster.clients.excused.add(second.name)
        second.shell(f"systemctl stop {cluster.unit}")
    cluster.play("status")
    named = read_advice(" ".join(cluster.runs[-1].output.split()).partition("To abandon")[2])
    if not named:
        raise Broken("advice", f"status does not say how to abandon the upgrade: {cluster.runs[-1].folder}")
    get_out(cluster, named[0].commands[0], _are_in_version(cluster, version))
    cluster.variables["eventstore_version"] = version


def _kill_upgrade(cluster: Cluster) -> Host | None:
    """Kill an upgrade before it restarts its second machine, and return that; None if there is no later version."""
    versions = VERSIONS[cluster.setup]
    later = versions[versions.index(cluster.variables["eventstore_version"]) + 1 :]
    if not later:
        return None
    cluster.use_version(later[0])
    leader = cluster.find_host("leader")
    second = [host for host in cluster.hosts.values() if host is not leader][-1]
    gate = Gate("services of this host are", second.name)
    run = cluster.begin("rolling_upgrade", "-e", f"upgrade_accept={later[0]}", gate=gate)
    if not run.await_gate():
        raise Undecided(f"the upgrade does not come to {second.name}: {run.folder}")
    run.kill()
    return second


def _are_in_version(cluster: Cluster, version: str) -> t.Callable[[], bool]:
    return lambda: (
        _are_in_sync(cluster)() and all(f"/{version}/" in host.find_node() for host in cluster.hosts.values())
    )


def _are_in_sync(cluster: Cluster, machines: t.Sequence[str] = MACHINES) -> t.Callable[[], bool]:
    return lambda: watch(lambda: all(map(cluster.clients.is_in_sync, machines)), JOIN_S)


def _reinstall(cluster: Cluster, hosts: t.Collection[Host]) -> None:
    for host in hosts:
        cluster.forget_files(host)
        cluster.backups = [backup for backup in cluster.backups if backup.machine != host.name]
        host.destroy()
    install(hosts)


def _find_data_disk(cluster: Cluster) -> str:
    directory = cluster.variables["eventstore_data_dir"]
    return DATA_DISK if directory.startswith(DATA_DISK) else posixpath.dirname(directory)


def _reinstall_with_data(cluster: Cluster, hosts: t.Collection[Host]) -> None:
    disk, kept = _find_data_disk(cluster), WORK / f"disks-{next(cluster.numbers)}"
    for host in hosts:
        host.shell(f"systemctl stop {cluster.unit}")
        shutil.copytree(host.locate(disk), kept / host.name, symlinks=True)
    _reinstall(cluster, hosts)
    for host in hosts:
        shutil.copytree(kept / host.name, host.locate(disk), symlinks=True, dirs_exist_ok=True)


def _bring_successor(cluster: Cluster, host: Host) -> None:
    """Install a new machine, and run what the last playbook has named for that day."""
    named = [advice.commands[0] for advice in read_advice(cluster.runs[-1].output)]
    replace = next((command for command in named if command.playbook == "replace"), None)
    if not replace:
        raise Broken("advice", f"{cluster.runs[-1].folder.name} does not say how to replace {host.name}")
    _reinstall(cluster, [host])
    get_out(cluster, replace, _are_in_sync(cluster))


@contextlib.contextmanager
def _restoring(cluster: Cluster) -> t.Iterator[Command]:
    """Bring a new backup to the controller, and yield the command that restores it. No client writes meanwhile."""
    backup = back_up(cluster)
    source = cluster.hosts[backup.machine].locate(f"{BACKUP_DISK}/{NAME}/{backup.name}")
    shutil.copytree(source, WORK / "fetched" / NAME / backup.name)
    cluster.variables["eventstore_backup_fetch"] = str(WORK / "fetched")
    cluster.await_events(5)
    with cluster.clients.writing:
        since = len(cluster.clients.acks)
        yield Command("restore", ("-e", f"backup_name={backup.name}", *STOP_CLUSTER))
    del cluster.variables["eventstore_backup_fetch"]
    accept_restore(cluster, backup, since)
