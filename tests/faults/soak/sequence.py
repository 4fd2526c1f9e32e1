# SPDX-License-Identifier: GPL-3.0-or-later
"""This program runs one sequence on new machines, inside of a box, and writes result.json.

python -m tests.faults.soak.sequence FOLDER    # which has request.json
"""

from __future__ import annotations

import json
import sys
import typing as t
from pathlib import Path

from tests.doubles.hosts.machines import LabError
from tests.faults.soak import checks, corrupting, directories, faults, losses, nights, restores, services, sites
from tests.faults.soak.cluster import Cluster
from tests.faults.soak.invariants import Broken, Undecided
from tests.faults.soak.runs import Task
from tests.faults.soak.steps import MACHINES, Step, parse

PERFORMERS: dict[str, t.Callable[[Cluster, Step], None]] = {
    "site": services.change_option,
    "apply": services.merge_option,
    "rolling_restart": services.restart,
    "stop": services.stop_and_start,
    "patch": services.patch,
    "move_data": directories.move_data,
    "backup": nights.back_up_by_hand,
    "restore": restores.restore,
    "clone": restores.clone,
    "remove": restores.remove,
    "replace": services.replace,
    "scale": services.scale,
    "convert": services.convert,
    "promote": sites.promote,
    "upgrade": services.upgrade,
    "abandon": losses.abandon_upgrade,
    "scavenge": services.scavenge,
    "move_leader": services.move_leader,
    "credentials": services.change_credentials,
    "rotate": services.rotate_secrets,
    "look": services.look,
    "night": nights.pass_night,
    "wrong-disk": faults.swap_disk,
    "corrupt": corrupting.corrupt,
    "power-cut": faults.cut_power,
    "reboot": faults.reboot,
    "full-disk": faults.fill_disk,
    "cut": faults.cut_network,
    "lose": losses.lose,
    "hamper": losses.hamper,
    "colleague": losses.be_colleague,
    "pending": losses.start_with_pending_change,
}


def perform(cluster: Cluster, steps: list[Step], done: list[Step], switches: t.Collection[str]) -> None:
    """Add each step to ``done`` as it begins. With each-task, a step is followed by itself with failing tasks."""
    while steps and ("keep-going" in switches or not cluster.findings):
        step = steps.pop(0)
        done.append(step)
        cluster.say(f"step {len(done)}: {step}")
        cluster.disturbed.clear()
        PERFORMERS[step.name](cluster, step)
        if "each-task" in switches and not step.troubles:
            tasks = [task for run in cluster.disturbed for task in run.list_tasks()]
            steps[:0] = list_failures(step, tasks, one_machine="one-machine" in switches)
        checks.check_all(cluster, site_check="no-site-check" not in switches)


def list_failures(step: Step, tasks: t.Sequence[Task], *, one_machine: bool) -> list[Step]:
    """Return the steps in which a task that has changed something fails."""
    failures = []
    for number, name in enumerate(dict.fromkeys(task.name for task in tasks if task.changed)):
        machines = ["leader", MACHINES[0], MACHINES[-1]]
        if one_machine:
            runs_everywhere = {task.machine for task in tasks if task.name == name}.issuperset(MACHINES)
            machines = [machines[number % len(machines)] if runs_everywhere else ""]  # the first that runs the task
        failures += [step._replace(on=machine, at=name, troubles=("fail",)) for machine in machines]
    return failures


def main(folder: Path) -> None:
    request = json.loads((folder / "request.json").read_text())
    cluster = Cluster(request["setup"], Path(request["collection"]), folder)
    done: list[Step] = []
    undecided = ""
    try:
        cluster.deploy()
        perform(cluster, parse(request["steps"]), done, request["switches"])
    except Broken as broken:
        cluster.note([broken.finding])
    except (Undecided, LabError) as error:
        undecided = str(error)
    for host in cluster.hosts.values():
        if host.runs():
            (folder / f"{host.name}.journal").write_text(host.enter("journalctl", "-q", "-o", "short-iso").stdout)
    result = {"steps": list(map(str, done)), "findings": cluster.findings, "undecided": undecided}
    (folder / "result.json").write_text(json.dumps(result, indent=1))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
