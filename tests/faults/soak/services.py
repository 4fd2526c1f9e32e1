# SPDX-License-Identifier: GPL-3.0-or-later
"""These steps run the playbooks that stop, start and change nodes."""

from __future__ import annotations

import contextlib
import typing as t

from tests.faults.soak.checks import settle
from tests.faults.soak.clients import DOWN
from tests.faults.soak.cluster import NAME, VERSIONS, WORK, Cluster
from tests.faults.soak.hosts import Host, install
from tests.faults.soak.invariants import Broken, Finding
from tests.faults.soak.operating import Work, carry_out, check_success
from tests.faults.soak.steps import MACHINES, Step
from tests.faults.soak.troubles import restart_machines

STOP_CLUSTER = ("-e", f"stop_cluster={NAME}")


def allow_outage(cluster: Cluster) -> tuple[str, ...]:
    """Return the argument with which the operator allows all nodes to be down, until the cluster has settled."""
    cluster.clients.excused.update(MACHINES)
    return STOP_CLUSTER


def start(cluster: Cluster, *arguments: str, playbook: str = "start", step: Step | None = None) -> None:
    def runs(machine: str) -> bool:
        return cluster.hosts[machine].show_unit(cluster.unit)["ActiveState"] in ("active", "activating")

    carry_out(cluster, Work(playbook, arguments, runs), step)


def _edit_option(cluster: Cluster) -> t.Callable[[str], bool]:
    """Change an option in the inventory, and return what tells whether a machine has it in its file."""
    seconds = 100 + next(cluster.numbers)
    options = {**cluster.variables.get("eventstore_database_options", {}), "StatsPeriodSec": seconds}
    cluster.variables["eventstore_database_options"] = options

    def is_written(machine: str) -> bool:
        return (
            f"StatsPeriodSec: {seconds}" in cluster.hosts[machine].locate("/etc/eventstore/database.yaml").read_text()
        )

    return is_written


def _note_processes(cluster: Cluster) -> t.Callable[[str], bool]:
    """Return what tells whether the node of a machine has been restarted since."""

    def identify(machine: str) -> tuple[str, str]:
        return cluster.hosts[machine].read_boot_id(), cluster.hosts[machine].find_node()

    before = {machine: identify(machine) for machine in MACHINES}
    return lambda machine: identify(machine) != before[machine]


def change_option(cluster: Cluster, step: Step) -> None:
    carry_out(cluster, Work("site", (), _edit_option(cluster)), step)
    restart(cluster, None, ())


def merge_option(cluster: Cluster, step: Step) -> None:
    """Bring an option into effect with playbook apply alone. A failed run sums up only the playbook that has failed."""
    is_written, is_restarted = _edit_option(cluster), _note_processes(cluster)
    carry_out(cluster, Work("apply"), step)
    check_success(Work("apply", (), lambda machine: is_written(machine) and is_restarted(machine)))


def restart(cluster: Cluster, step: Step | None, arguments: tuple[str, ...] = ("-e", f"rolling_all={NAME}")) -> None:
    carry_out(cluster, Work("rolling_restart", arguments, _note_processes(cluster)), step)


def stop_and_start(cluster: Cluster, step: Step) -> None:
    machines = MACHINES if step.how else (cluster.find_host(step.on).name,)
    arguments = allow_outage(cluster) if step.how else ("--limit", *machines)
    restarted = {"power-cut", "reboot", "site", "start", "stop", "restart"} & set(step.troubles)  # stop holds no node
    is_stopped = None if restarted else lambda machine: not cluster.hosts[machine].find_node()
    carry_out(cluster, Work("stop", arguments, is_stopped, machines), step)
    start(cluster, playbook="recover" if step.how == "recover" else "start", step=follow_up(cluster, step))


def follow_up(cluster: Cluster, step: Step) -> Step | None:
    """Return the step for its next playbook, unless its troubles have happened."""
    return None if any(run.await_gate() for run in cluster.disturbed) else step


def patch(cluster: Cluster, step: Step) -> None:
    before = {machine: host.read_boot_id() for machine, host in cluster.hosts.items()}
    carry_out(
        cluster, Work("patch", (), lambda machine: cluster.hosts[machine].read_boot_id() != before[machine]), step
    )


def upgrade(cluster: Cluster, step: Step) -> None:
    versions = VERSIONS[cluster.setup]
    for version in versions[versions.index(cluster.variables["eventstore_version"]) + 1 :][:1]:
        cluster.use_version(version)
        arguments = ("-e", f"upgrade_accept={version}")
        if step.how and not cluster.play("full_stop_upgrade", *arguments, *STOP_CLUSTER):
            cluster.note([Finding("exit-code", f"full_stop_upgrade to {version} ends with 0, and this hop can roll")])
        carry_out(cluster, Work("rolling_upgrade", arguments, _runs_version(cluster, version)), step)


def _runs_version(cluster: Cluster, version: str) -> t.Callable[[str], bool]:
    return lambda machine: f"/{version}/" in cluster.hosts[machine].find_node()


def move_leader(cluster: Cluster, step: Step) -> None:
    former = cluster.find_host("leader").name
    work = Work("move_leader", (), lambda machine: cluster.find_host("leader").name != machine, (former,))
    carry_out(cluster, work, step)


def scavenge(cluster: Cluster, step: Step) -> None:
    carry_out(cluster, Work("scavenge"), step)


def change_credentials(cluster: Cluster, step: Step) -> None:
    """Renew the certificates and define a user, as far as the cluster has them."""
    if cluster.setup == "tls":
        carry_out(cluster, Work("renew_certificates", ("-e", "renew_days=4000")), step)
    if cluster.setup != "nodes":
        cluster.variables["eventstore_users"] = [{"name": f"shop{next(cluster.numbers)}", "password": "of-the-shop"}]
        carry_out(cluster, Work("users"))
        carry_out(cluster, Work("definitions"))


def rotate_secrets(cluster: Cluster, step: Step) -> None:
    """Replace the generated secrets. Meanwhile the clients have the former CA, and a user that keeps its password."""
    if cluster.setup != "tls":
        return
    former = cluster.clients.login
    cluster.variables["eventstore_users"] = [{"name": "writer", "password": "of-the-writer"}]
    cluster.prepare("users")
    cluster.clients.use(former._replace(user="writer", password="of-the-writer"))  # noqa: S106 -- of no real cluster

    def has_new_login(machine: str) -> bool:
        text = cluster.hosts[machine].locate("/etc/eventstore/cluster.secrets").read_text()
        return former.password not in text.partition("\n")[0] and '"pending"' not in text

    carry_out(cluster, Work("rotate_secrets", ("-e", f"clients_have_ca={NAME}"), has_new_login), step)


def look(cluster: Cluster, step: Step) -> None:
    """Run a third of the playbooks that leave the nodes alone."""
    works = [
        *(Work(playbook) for playbook in ("status", "drift", "render", "fetch_logs", "clean_logs", "support_bundle")),
        Work("upgrade_plan", ("-e", f"upgrade_to={VERSIONS[cluster.setup][-1]}")),
        Work("adopt", ("-e", f"adopt_inventory={WORK}/adopted-{next(cluster.numbers)}.yml")),
    ]
    before = {machine: host.find_node() for machine, host in cluster.hosts.items()}
    for work in works[MACHINES.index(cluster.find_host(step.on).name) :: len(MACHINES)]:
        cluster.play(work.playbook, *work.arguments)  # status fails after a failed job
    if before != {machine: host.find_node() for machine, host in cluster.hosts.items()}:
        cluster.note([Finding("bystander", "a node was restarted while playbooks only looked")])


def replace(cluster: Cluster, step: Step) -> None:
    host = cluster.find_host(step.on)
    cluster.clients.excused.add(host.name)
    cluster.forget_files(host)
    cluster.backups = [backup for backup in cluster.backups if backup.machine != host.name]
    host.destroy()
    install([host])
    cluster.await_events(2)
    work = Work("replace", ("-e", f"lost={host.name}"), lambda _: bool(host.find_node()), (host.name,))
    carry_out(cluster, work, step)


@contextlib.contextmanager
def more_machines(*names: str) -> t.Iterator[None]:
    install([Host(name) for name in names])
    yield
    for name in names:
        Host(name).destroy()


def scale(cluster: Cluster, step: Step) -> None:
    """Grow to five nodes, and shrink to three again."""
    added = ("node4", "node5")
    with more_machines(*added):
        cluster.members.update({machine: {} for machine in added})
        work = Work("scale", (), lambda machine: cluster.clients.ask_state(machine) != DOWN, added, lists_steps=True)
        carry_out(cluster, work, step)
        settle(cluster)
        cluster.members.update({machine: {"eventstore_leaving": True} for machine in added})
        arguments = allow_outage(cluster) if cluster.setup == "managers" else ()
        work = Work("scale", arguments, lambda machine: not Host(machine).find_node(), added, lists_steps=True)
        carry_out(cluster, work, follow_up(cluster, step))
        for machine in added:
            if units := Host(machine).shell("find /etc/systemd/system -name 'es-*' ! -type d"):
                cluster.note([Finding("exit-code", f"scale ends with 0, and {machine} keeps {units}")])
            del cluster.members[machine]


def convert(cluster: Cluster, step: Step) -> None:
    """Shrink to a single node, cut the power of all hosts, and grow to three again. Both runs get the troubles."""
    kept = cluster.find_host(step.on).name
    step = step._replace(on="")  # the troubles hit the host of the task
    others = tuple(host for host in MACHINES if host != kept)
    if cluster.setup == "managers":
        return  # the inventory cannot have a single node of these versions
    for host in others:
        cluster.members[host]["eventstore_leaving"] = True
    carry_out(cluster, Work("scale", allow_outage(cluster), lambda host: not Host(host).find_node(), others), step)
    restart_machines(cluster, cluster.hosts.values(), orderly=False)
    cluster.await_events(2)
    if returned := [host for host in others if Host(host).find_node()]:
        raise Broken("hold", f"scale has removed the nodes of {', '.join(returned)}, and they run after a boot")
    for host in others:
        del cluster.members[host]["eventstore_leaving"]
    carry_out(cluster, Work("scale", STOP_CLUSTER, lambda host: cluster.clients.ask_state(host) != DOWN), step)
