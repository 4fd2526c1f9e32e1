# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook remove. Data are deleted only if the operator gives the name of the cluster."""

from __future__ import annotations

import posixpath
import typing as t

from ...module_utils.common.errors import HostError
from ...module_utils.config import cluster_secrets
from ...module_utils.config.state_types import get_host_state
from ...module_utils.database import gate
from ...module_utils.recovery import remove_data
from ...module_utils.recovery.jobs.settings import locate_program
from ..common import kept_secrets
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..deploy import unmanaged
from . import report, timers

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task

_OPTION = "database_remove_data"
_SECRETS = "__services_secrets"  # what the removal of the services has found
# Beside a node's configuration. Without them, a node can start with an empty directory.
_RECORDS = (".history", ".restore", ".data", ".upgrade", ".migration", ".migration-scan", ".hold-copy", ".hold")


def check_name(task: Task) -> None:
    """Fail if database_remove_data names another cluster. With run_once, that stops every host."""
    _is_confirmed(task)


def list_files(task: Task, *, kept: list[str]) -> StepResult:
    """List the ``configs`` that go with the services, and the ``program`` of the built-in manager, if any."""
    host, look = task.host_plan, get_host_state(task.variables)
    nodes = [node["config"] for node in host["nodes"] if node["config"] not in kept]
    managers = [host["manager"]["config"]] if host["manager"] and host["manager"]["config"] not in kept else []
    markers = filter(None, (look.get("first_passwords_marker"), look.get("hook_marker")))
    configs = [*managers, *nodes, *look.get("staged_files", ()), *(f"{node}.variables" for node in nodes), *markers]
    has_program = host["platform"] == "linux" and (host["manager"] or host["exporter"] or timers.may_exist(task))
    return {"configs": configs, "program": locate_program(host) if has_program else ""}


def data(task: Task, *, only_check: bool) -> StepResult:
    """DELETE the data of this host's nodes, if the planned directories are those in which they had them.

    ``records``: the files that must be removed with the data.
    """
    if not _is_confirmed(task):
        return {"skipped": True, "records": []}
    left = task.variables["ansible_play_hosts"]
    if failed := [host for host in task.variables["ansible_play_hosts_all"] if host not in left]:
        raise TaskFailure(
            f"No data were removed, because the removal failed before on {', '.join(failed)}. Fix the cause and run it "
            "again, or exclude these hosts with --limit."
        )
    nodes = {node["config"]: node["data"] for node in task.host_plan["nodes"] if node["data"]}
    check = only_check or task.is_dry_run
    done = _remove(task, [path for paths in nodes.values() for path in paths], nodes, check=check)
    if not check:
        kept_secrets.note_removal(task)
    return {"records": []} if only_check else {**done, "records": _list_records(task)}


def show(task: Task) -> None:
    """Say on which hosts the cluster was removed, and what stays."""
    if unmanaged.is_planned(task):
        _show_unmanaged(task)
        return
    if _is_confirmed(task):
        lines = report.format_outcome(task, "removed, with its data,")
    else:
        lines = [*report.format_outcome(task, "uninstalled"), "The database files are kept."]
    lines.append(
        "Logs, earlier versions of the software, copies of configuration files without secrets, and the account of the "
        "services stay."
    )
    found = (task.variables["hostvars"][host].get(_SECRETS, {}) for host in task.variables["ansible_play_hosts"])
    report.tell(task, lines=[*lines, *(each["msg"] for each in found if each.get("msg"))])


def check_unmanaged(task: Task) -> None:
    """Fail if the operator asks to remove the data of a node that somebody else runs."""
    if task.resolve(task.variables.get(_OPTION)):
        reason = "eventstore_managed is false, so only the owner of the node removes its data"
        raise TaskFailure.of([], f"Nothing was changed. {reason}. Leave out {_OPTION}.")


def _show_unmanaged(task: Task) -> None:
    """Say what stays of a node that somebody else runs."""
    done = f"the jobs {'would be' if task.is_dry_run else 'are'} removed"
    report.tell(task, lines=[f"{task.plan['cluster_name']}: {done}. The node, its data and its backups stay."])


def _is_confirmed(task: Task) -> bool:
    """Tell whether the operator has asked for the removal of the data; fail for the name of another cluster."""
    given, name = read_given(task.variables, task._templar).read(_OPTION), task.plan["cluster_name"]
    if given is not None and given != name:
        raise TaskFailure(f"{_OPTION} is {given}, but the cluster is {name}. Nothing was removed.")
    return given is not None


def _remove(task: Task, directories: list[str], nodes: dict[str, list[str]], *, check: bool) -> StepResult:
    if task.is_on_windows:
        hint = "Nothing was removed. Remove the directories of the nodes' data manually"
        raise HostError("the removal of data does not run on Windows", where=task.host, hint=hint)
    unmanaged.refuse(task, "the removal of data or logs")
    done = task.call(remove_data.remove, directories, nodes, check=check)
    if done.left:
        task.warn(f"These are not files of a database, and stay: {gate.list_names(done.left)}")
    return {"changed": bool(done.removed), "diff": {"before": {"data": done.removed}, "after": {"data": []}}}


def _list_records(task: Task) -> list[str]:
    records = [node["config"] + suffix for node in task.host_plan["nodes"] for suffix in _RECORDS]
    generated = posixpath.join(task.host_plan["config_dir"], cluster_secrets.FILE)
    is_needed = generated in task.variables.get(_SECRETS, {}).get("kept", ())  # by backups
    return records if is_needed else [*records, generated]
