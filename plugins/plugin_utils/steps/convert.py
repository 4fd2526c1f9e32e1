# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook scale between a single node and a cluster of three. They run no hooks.

``module_utils/deploy/plan/conversion.py`` chooses them, and says why their order is safe.
"""

from __future__ import annotations

import os
import shutil
import typing as t

from ...module_utils.deploy.plan import conversion
from ...module_utils.host.coordination import Note
from ...module_utils.recovery.failover import logs
from ...module_utils.service.providers import keep_installed
from ...module_utils.service.starting import holds
from ..common import job, modules
from ..common.inventory_variables import Reader
from ..common.modules import require_success
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..recovery import node_logs
from ..service import service_calls
from . import deploy, scale, seed

if t.TYPE_CHECKING:
    from ...module_utils.deploy.plan.next_step import NextStep
    from ..common.step import StepResult, Task

Work = t.Callable[["Task"], t.Optional["StepResult"]]

_BACKUP: Note[str] = Note("directory of the single node's backup")
_IS_RECEIVED: Note[bool] = Note("the second host has the backup")


# -- before the first step ---------------------------------------------------------------------------------------------


def try_files(task: Task) -> StepResult | None:
    """Fail if the last node could not get its configuration. The task needs check mode."""
    return deploy.write_files(task) if task.plan["cluster_size"] == 1 and not task.host_plan["leaving"] else None


def require_space(task: Task) -> None:
    step = notes.need(scale.STEP)
    if step.action == conversion.SEED and not task.host_plan["leaving"]:
        source = t.cast("logs.LogFacts", notes.need(scale.LOGS.of(step.others[0])))
        task.call(logs.require_space, node_logs.locate(task).db, source["size"])


def try_backup(task: Task) -> StepResult | None:
    """In a dry run, fail if the single node could not be backed up. A real run begins with that backup."""
    step = notes.need(scale.STEP)
    if not (task.is_dry_run and step.action == conversion.SEED and task.host in step.others):
        return None
    return modules.BACKUP({**_locate_backups(task), "cluster": step.before.reduce(task.plan)["cluster"]}).run(task)


# -- the job -----------------------------------------------------------------------------------------------------------


def list_tasks(task: Task) -> StepResult:
    """Schedule the tasks of the chosen step."""
    del task
    tasks = _list_work(notes.need(scale.STEP))
    return job.schedule(
        do, (job.JobTask(name, str(at), hosts) for at, (name, _work, hosts) in enumerate(tasks) if hosts)
    )


def do(task: Task, *, step: str) -> StepResult | None:
    """Do the task with this number, with the plan of the nodes that the chosen step involves."""
    chosen = notes.need(scale.STEP)
    scale.use_members(task, chosen.before)
    _name, work, _hosts = _list_work(chosen)[int(step)]
    return work(task)


def _list_work(step: NextStep) -> list[tuple[str, Work, t.Sequence[str]]]:
    """Return the name, the work and the hosts of each task of a step."""
    own, others = [step.host], step.others
    table: dict[str, list[tuple[str, Work, t.Sequence[str]]]] = {
        conversion.REVIVE: [("Start the nodes with their present files", _revive, [*own, *others])],
        conversion.SEED: [
            ("Install the software and the certificates on the second host", _install_without_files, own),
            ("Back up the single node", _back_up, others),
            ("Copy the backup to the second host", _receive, own),
            ("Copy the backup to the controller, if the hosts are not reached with OpenSSH", _fetch, others),
            ("Restore the backup on the second host", _restore, own),
        ],
        conversion.JOIN: [
            ("Remove the backup from the controller", _remove_relay, own),
            ("Give the data of the second node the history of the single node", _mark, own),
            ("Write the configuration of the second node", deploy.install, own),
            ("Start the second node, which cannot elect a leader by itself", _start, own),
        ],
        conversion.ENLARGE: [  # a boot between these tasks has the same effect as the restart
            (
                "Write the certificates of the single node, and its new ClusterSize",
                deploy.configure,
                own,
            ),
            ("Restart the single node as a member of the cluster", _restart, own),
        ],
        conversion.HALT: [("Stop and hold the node", _stop, [host]) for host in others],
        conversion.ISOLATE: [  # the holds keep the leaving nodes down until their services are gone
            ("Set aside the data of the leaving nodes", _put_aside, others),
            ("Remove their services", _remove_services, others),
            ("Remove their configuration", _remove_files, others),
            ("Write the configuration of the last node, with ClusterSize 1", deploy.write_files, own),
            ("Start the last node alone", _start, own),
        ],
    }
    return table[step.action]


# -- services ----------------------------------------------------------------------------------------------------------


def _bring(
    task: Task, state: service_calls.State, *, override: str | None, redefine: t.Sequence[str] = ()
) -> StepResult:
    lost = read_given(task.variables, task._templar).read("lost")
    held = {"stop_cluster": task.plan["cluster_name"], "lost": ",".join(lost)}
    intent = service_calls.Intent(state, redefine=redefine, hold=holds.SCALE, hold_arguments=held, override=override)
    return service_calls.bring(task, intent)


def _revive(task: Task) -> StepResult:
    return _bring(task, "started", override="")


def _start(task: Task) -> StepResult:
    """With an override, es_service would not check the ClusterSize."""
    return _bring(task, "started", override="", redefine=[keep_installed.ALL])


def _restart(task: Task) -> StepResult:
    return _bring(task, "restarted", override=task.plan["cluster_name"], redefine=[keep_installed.ALL])


def _stop(task: Task) -> StepResult:
    return _bring(task, "stopped", override=task.plan["cluster_name"])


def _remove_services(task: Task) -> StepResult:
    return _bring(task, "absent", override=None)


# -- files and data ----------------------------------------------------------------------------------------------------


def _install_without_files(task: Task) -> StepResult:
    """The new host gets no configuration yet, so nothing can start its node."""
    return deploy.bring(task, has_software=True, has_certificates=True)


def _remove_files(task: Task) -> StepResult:
    config = task.host_plan["nodes"][0]["config"]
    removals = (modules.CONFIG({"path": path, "state": "absent"}).run(task) for path in (f"{config}.history", config))
    return service_calls.combine([require_success(removal) for removal in removals])


def _mark(task: Task) -> StepResult:
    task.call(logs.mark, node_logs.locate(task), notes.need(scale.STEP).history, task.plan["version"])
    return {"changed": True}


def _put_aside(task: Task) -> StepResult:
    return {"changed": task.call(logs.put_aside, node_logs.locate(task))}


# -- the copy of the single node ---------------------------------------------------------------------------------------


def _locate_backups(task: Task) -> modules.BackupOptions:
    node = task.host_plan["nodes"][0]
    return {
        "name": f"{task.host}/{node['name']}",
        "data": node["options"]["Db"],
        "index": node["options"].get("Index"),
        "path": Reader.of(task).read("eventstore_backup_dir"),
    }


def _back_up(task: Task) -> StepResult:
    lease = read_given(task.variables, task._templar).read("break_lease")
    cluster, keep = {**task.plan["cluster"], "break_lease": lease}, Reader.of(task).read("eventstore_backup_keep")
    result = require_success(modules.BACKUP({**_locate_backups(task), "cluster": cluster, "keep": keep}).run(task))
    notes.keep(_BACKUP, result["directory"])
    return result


def _receive(task: Task) -> StepResult:
    result = seed.receive(task, origin=notes.need(scale.STEP).others[0], backup=notes.need(_BACKUP))
    notes.keep(_IS_RECEIVED, result["received"])
    return result


def _fetch(task: Task) -> StepResult | None:
    if notes.need(_IS_RECEIVED):
        return None
    return seed.fetch(task, backup=notes.need(_BACKUP), relay=_locate_relay(task))


def _restore(task: Task) -> StepResult:
    return seed.restore(task, backup=notes.need(_BACKUP), relay=_locate_relay(task))


def _locate_relay(task: Task) -> str:
    """Return where the backup waits on the controller, on its way to the second host."""
    fetched = os.path.expanduser(Reader.of(task).read("eventstore_backup_fetch") or "backups")
    return os.path.join(os.path.realpath(fetched), f".scale-{task.plan['cluster_name']}")


def _remove_relay(task: Task) -> StepResult:
    is_there = os.path.isdir(relay := _locate_relay(task))
    if is_there:
        shutil.rmtree(relay)
    return {"changed": is_there}
