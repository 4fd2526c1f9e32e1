# SPDX-License-Identifier: GPL-3.0-or-later
"""In a night the timers of all machines start their jobs at once. These steps check the rules of backups."""

from __future__ import annotations

import typing as t

from tests.faults.soak import invariants, logs
from tests.faults.soak.checks import check_backups, name_job, settle
from tests.faults.soak.cluster import NAME, NEVER, Cluster
from tests.faults.soak.hosts import BACKUP_DISK, STORE, Host
from tests.faults.soak.invariants import Backup, Broken, Finding
from tests.faults.soak.operating import ATTEMPTS, Work, carry_out
from tests.faults.soak.runs import PATIENCE_S, wait, watch
from tests.faults.soak.steps import Step
from tests.faults.soak.troubles import restart_machines

AHEAD_S = 20 * 24 * 3600  # the certificates are still valid


def pass_night(cluster: Cluster, step: Step) -> None:
    NIGHTS[step.how](cluster, step)


def _is_busy(host: Host, job: str) -> bool:
    return host.show_unit(name_job(job))["SubState"] in ("start", "start-pre", "running")


def _has_succeeded(host: Host, job: str) -> bool:
    unit = host.show_unit(name_job(job))
    return (unit["ActiveState"], unit["Result"], unit["ExecMainStatus"]) == ("inactive", "success", "0")


def _start_jobs(cluster: Cluster, job: str) -> list[Host]:
    hosts = [host for host in cluster.hosts.values() if host.show_unit(name_job(job))["LoadState"] == "loaded"]
    for host in hosts:
        host.enter("systemctl", "restart", name_job(job))
    return hosts


def run_timers(cluster: Cluster, patience_s: float = PATIENCE_S) -> list[Backup]:
    """Return the backups of one night. There may be none if a job has failed, or still tries."""
    check_backups(cluster)
    expected = cluster.list_expected_events()
    hosts = _start_jobs(cluster, "backup")
    watch(lambda: not any(_is_busy(host, "backup") for host in hosts), patience_s)
    made = cluster.list_new_backups(cluster.backups)
    cluster.say(f"  the timers made {', '.join(backup.name for backup in made) or 'no backup'}")
    if made or all(_has_succeeded(host, "backup") for host in hosts):
        cluster.note(invariants.check_made(made, expected))
    for backup in made:
        _check_copy(cluster, backup)
    check_backups(cluster)
    return made


def run_timers_of_empty_cluster(cluster: Cluster) -> None:
    """The timers may skip the backup of a database that waits for its restore, but must not claim to have made one."""
    check_backups(cluster)
    hosts = _start_jobs(cluster, "backup")
    watch(lambda: not any(_is_busy(host, "backup") for host in hosts), PATIENCE_S)
    if not cluster.list_new_backups(cluster.backups):
        for host in hosts:
            said = host.locate(f"{host.read_data_directory()}/last-run-backup").read_text()
            if _has_succeeded(host, "backup") and "no client has written" not in said:
                cluster.note([Finding("no-backup", f"there is no new backup, and {host.name} says: {said}")])
    check_backups(cluster)


def _check_copy(cluster: Cluster, backup: Backup) -> None:
    host = cluster.hosts[backup.machine]

    def find_copy() -> Backup | None:
        return next((copy for copy in logs.open_backups("", host.locate(STORE)) if copy.name == backup.name), None)

    watch(lambda: find_copy() or not _has_succeeded(host, "send"), 30)  # the job may not have begun
    wait(f"the send job of {host.name} ends", lambda: not _is_busy(host, "send"))
    if _has_succeeded(host, "send"):
        cluster.note(invariants.check_sent(backup, find_copy()))
    elif host.locate(STORE).is_dir():
        cluster.note([Finding("not-sent", f"the store is up, and: {host.read_journal(name_job('send'), 5)}")])


def back_up(cluster: Cluster, _step: Step | None = None) -> Backup:
    """Pass a night in which nothing is wrong. A refused job is started again, as systemd would."""
    for _ in range(ATTEMPTS):
        for backup in run_timers(cluster):
            return backup
    said = [f"{name}: {host.read_journal(name_job('backup'), 4)}" for name, host in cluster.hosts.items()]
    raise Broken("no-backup", f"the timers of a healthy cluster make no backup: {'; '.join(said)}")


def back_up_by_hand(cluster: Cluster, step: Step) -> None:
    check_backups(cluster)
    expected = cluster.list_expected_events()
    carry_out(cluster, Work("backup"), step)
    cluster.note(invariants.check_made(cluster.list_new_backups(cluster.backups), expected))
    if not cluster.damaged:
        carry_out(cluster, Work("backup_verify"))


def _jump_clock(cluster: Cluster, _step: Step) -> None:
    for seconds in (AHEAD_S, 0):
        for host in cluster.hosts.values():
            host.clock(seconds)
        back_up(cluster)


def _cut_leader(cluster: Cluster, _step: Step) -> None:
    leader = cluster.find_host("leader")
    cluster.clients.excused.add(leader.name)
    leader.cut()
    if any(backup.machine == leader.name for backup in run_timers(cluster, 60)):
        cluster.note([Finding("backup-without-quorum", f"{leader.name} was cut off, and made a backup")])
    leader.heal()


def _lose_store(cluster: Cluster, _step: Step) -> None:
    """The copy fails, the machine reboots, and the store is back."""
    for host in cluster.hosts.values():
        host.shell(f"mv {STORE} {STORE}.down")
    backup = back_up(cluster)
    for host in cluster.hosts.values():
        host.shell(f"mv {STORE}.down {STORE}")
    host = cluster.hosts[backup.machine]
    restart_machines(cluster, [host], orderly=True)
    is_due = "job-send" in host.shell("systemctl list-timers") or not _has_succeeded(host, "send")
    if is_due:
        host.enter("systemctl", "restart", name_job("send"))
    _check_copy(cluster, backup)


def _unmount_disks(cluster: Cluster, _step: Step) -> None:
    back_up(cluster)
    for host in cluster.hosts.values():
        host.shell("systemctl mask --runtime --quiet --now backup.mount")
    hosts = _start_jobs(cluster, "backup")
    watch(lambda: not any(_is_busy(host, "backup") for host in hosts), 60)
    for host in hosts:
        for manifest in host.locate("/backup").rglob("backup.json"):
            cluster.note([Finding("unmounted", f"{host.name} has {manifest.parent.name} below the empty mount point")])
        host.shell("systemctl unmask --runtime --quiet backup.mount; systemctl start backup.mount")


def _leave_one_timer(cluster: Cluster, step: Step) -> None:
    cluster.variables["eventstore_backup_schedule"] = ""
    own = cluster.members[cluster.find_host(step.on).name]
    own["eventstore_backup_schedule"] = NEVER
    if not cluster.play("site"):  # it may refuse a schedule that differs
        back_up(cluster)
    cluster.variables["eventstore_backup_schedule"] = own.pop("eventstore_backup_schedule")
    carry_out(cluster, Work("site"))


def _damage_backup(cluster: Cluster, _step: Step) -> None:
    backup = back_up(cluster)
    folder = cluster.hosts[backup.machine].locate(f"{BACKUP_DISK}/{NAME}")
    with (folder / backup.name / "db/chunk-000000.000000").open("r+b") as chunk:
        chunk.seek(4000)
        chunk.write(b"\xff\xfe")
    cluster.damaged |= {(other.machine, other.name) for other in cluster.open_backups() if other.damage}
    if not cluster.play("backup_verify", "--limit", backup.machine, "-e", f"backup_name={backup.name}"):
        cluster.note([Finding("exit-code", f"backup_verify ends with 0, and {backup.name} is corrupt")])
    back_up(cluster)


def _scavenge(cluster: Cluster, _step: Step) -> None:
    """The backup comes while the nodes scavenge one after the other."""
    _start_jobs(cluster, "scavenge")
    run_timers(cluster, 60)
    settle(cluster)


NIGHTS: dict[str, t.Callable[[Cluster, Step], object]] = {
    "": back_up,
    "clock": _jump_clock,
    "cut": _cut_leader,
    "store-down": _lose_store,
    "unmounted": _unmount_disks,
    "one-timer": _leave_one_timer,
    "damage": _damage_backup,
    "scavenge": _scavenge,
}
