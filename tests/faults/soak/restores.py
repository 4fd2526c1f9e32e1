# SPDX-License-Identifier: GPL-3.0-or-later
"""These steps replace the data of nodes: restore, clone, and remove followed by a new cluster."""

from __future__ import annotations

import json
import shutil
import time

from tests.faults.soak import invariants
from tests.faults.soak.checks import check_bystanders, settle
from tests.faults.soak.clients import Clients
from tests.faults.soak.cluster import NAME, WORK, Cluster
from tests.faults.soak.hosts import BACKUP_DISK, STORE, Host
from tests.faults.soak.invariants import Backup, Broken, Finding
from tests.faults.soak.nights import back_up, run_timers_of_empty_cluster
from tests.faults.soak.operating import Work, carry_out
from tests.faults.soak.runs import wait, watch
from tests.faults.soak.services import allow_outage, more_machines
from tests.faults.soak.steps import Step
from tests.support.logins import Login

STAGING_PASSWORD = "soak-staging-password"  # noqa: S105 -- of no real cluster


def restore(cluster: Cluster, step: Step) -> None:
    if step.how == "until":
        _go_back(cluster, step)
        return
    if step.how == "one":
        backup, host = back_up(cluster), cluster.find_host(step.on)
        carry_out(cluster, Work("restore", ("-e", f"backup_name={backup.name}", "--limit", host.name)), step)
        return
    backup = back_up(cluster) if step.how == "from-store" else choose_backup(cluster)
    if step.how == "from-store":
        _leave_only_the_copy(cluster, backup)
    work = restore_cluster(cluster, backup, step)
    if step.how == "twice":  # from the history of the shell: whatever it answers, the new events must stay
        allow_outage(cluster)
        cluster.play(work.playbook, *work.arguments)


def _go_back(cluster: Cluster, step: Step) -> None:
    """Go back to a second in which no one wrote: all events before it stay, and those after it go."""
    with cluster.clients.writing:
        kept, first_dropped = cluster.list_expected_events(), len(cluster.clients.acks)
        second = int(time.time()) + 1
        wait("that second is over", lambda: time.time() > second + 1)
    until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second))
    cluster.await_events(5)
    since = len(cluster.clients.acks)
    # The first one may have been written before, and acknowledged when it was sent again.
    dropped = {ack.event for ack in cluster.clients.acks[first_dropped + 1 : since]}
    carry_out(cluster, Work("restore", ("-e", f"restore_until={until}", *allow_outage(cluster))), step)
    accept_restore(cluster, Backup("", until, events=kept), since)
    if any(dropped & cluster.clients.read(machine) for machine in cluster.hosts):
        raise Broken("events", f"events from after {until} are there after the restore to that time")


def choose_backup(cluster: Cluster) -> Backup:
    """Return the oldest sound backup that was never restored and has fewer events than the cluster, or a new one."""
    for backup in sorted(cluster.open_backups(), key=lambda backup: backup.name):
        if (
            not backup.damage
            and backup.name not in cluster.restored
            and 0 < len(backup.events) <= cluster.clients.acks[-1].number
        ):
            return backup
    return back_up(cluster)


def restore_cluster(cluster: Cluster, backup: Backup, step: Step | None) -> Work:
    """Restore once: the events that a restored node has acknowledged must stay, however often the playbook is run."""
    cluster.await_events(5)
    since = len(cluster.clients.acks)
    work = Work("restore", ("-e", f"backup_name={backup.name}", *allow_outage(cluster)))
    carry_out(cluster, work, step)
    accept_restore(cluster, backup, since)
    return work


def accept_restore(cluster: Cluster, backup: Backup, since: int) -> None:
    settle(cluster)
    first = invariants.find_new_history(cluster.clients.acks, since)
    if first is None:
        raise Broken("exit-code", f"restore of {backup.name} ends with 0, and the cluster has its former events")
    cluster.restored.add(backup.name)
    cluster.history = (backup.events, first)


def _leave_only_the_copy(cluster: Cluster, backup: Backup) -> None:
    """Take the backup off its machine, try a restore while the store does not have it, and then put it there."""
    source, kept = cluster.hosts[backup.machine], WORK / backup.name
    shutil.move(source.locate(f"{STORE}/{backup.name}"), kept)
    shutil.rmtree(source.locate(f"{BACKUP_DISK}/{NAME}/{backup.name}"))
    cluster.backups = cluster.open_backups()
    if not cluster.play("restore", "-e", f"backup_name={backup.name}", "-e", f"stop_cluster={NAME}"):
        raise Broken("exit-code", f"restore ends with 0, and {backup.name} is nowhere")
    for host in cluster.hosts.values():
        if any(host.locate(f"{BACKUP_DISK}/{NAME}").glob(f"*{backup.name}*")):
            cluster.note([Finding("receive", f"a receive command that got nothing left a directory on {host.name}")])
        shutil.copytree(kept, host.locate(f"{STORE}/{backup.name}"))


def remove(cluster: Cluster, step: Step) -> None:
    """Remove the cluster with its data, let the timers of a new one run, and restore the last backup."""
    backup, directory = back_up(cluster), cluster.variables["eventstore_data_dir"]
    cluster.await_events(5)
    since = len(cluster.clients.acks)
    arguments = ("-e", f"database_remove_data={NAME}", *allow_outage(cluster))

    def is_removed(machine: str) -> bool:
        host = cluster.hosts[machine]
        return not host.find_node() and not host.locate(f"{directory}/writer.chk").exists()

    with cluster.clients.writing:
        if step.how == "elsewhere":
            cluster.variables["eventstore_data_dir"] = "/data"
            cluster.play("remove", *arguments)
            cluster.variables["eventstore_data_dir"] = directory
            check_bystanders(cluster)
            if not any(map(is_removed, cluster.hosts)):
                carry_out(cluster, Work("site"))
                return
        carry_out(cluster, Work("remove", arguments, is_removed), step)
        carry_out(cluster, Work("site", ("-e", f"new_cluster={NAME}")))
        cluster.history = (frozenset(), len(cluster.clients.acks))
        for _ in range(cluster.variables["eventstore_backup_keep"]):
            run_timers_of_empty_cluster(cluster)
        carry_out(cluster, Work("restore", ("-e", f"backup_name={backup.name}", *allow_outage(cluster))))
    accept_restore(cluster, backup, since)


def clone(cluster: Cluster, step: Step) -> None:
    """Copy a backup to a new cluster: of one machine, or of three where a node alone has no gossip."""
    machines = ("node6", "node7", "node8") if cluster.setup == "managers" else ("node6",)
    backup = choose_backup(cluster)
    fetched = WORK / f"fetched-{next(cluster.numbers)}"
    source = cluster.hosts[backup.machine].locate(f"{BACKUP_DISK}/{NAME}/{backup.name}")
    shutil.copytree(source, fetched / NAME / backup.name)
    production = cluster.variables, cluster.members
    cluster.variables = {
        **cluster.variables,
        "eventstore_cluster_name": "staging",
        "eventstore_clone_of": NAME,
        "eventstore_admin_password": STAGING_PASSWORD,
        "eventstore_backup_receive": "",
        "eventstore_backup_fetch": str(fetched),
    }
    cluster.members = {machine: {} for machine in machines}
    vault = fetched.with_suffix(".json")
    vault.write_text(json.dumps({"clone_password": cluster.passwords[backup.name]}))
    arguments = ("-e", f"backup_name={backup.name}", "-e", "stop_cluster=staging", "-e", f"@{vault}")
    clients = Clients(Login(password=STAGING_PASSWORD))

    def is_copy(machine: str) -> bool:
        return bool(Host(machine).find_node()) and watch(lambda: clients.read(machine) == backup.events, 60)

    with more_machines(*machines):
        cluster.prepare("site")
        clients.use(cluster.runs[-1].fetch_login(clients.login))
        alone = tuple(trouble for trouble in step.troubles if trouble not in ("stop", "restart"))
        carry_out(
            cluster,
            Work("clone", arguments, is_copy, machines),
            step._replace(on="", troubles=alone) if alone or not step.at else None,
        )
    cluster.variables, cluster.members = production
