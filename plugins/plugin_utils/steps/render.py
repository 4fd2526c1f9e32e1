# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the configuration files of the plan to a folder of the controller, for a review."""

from __future__ import annotations

import os
import typing as t

from ...module_utils.deploy.plan.services import build_config_entries
from ...module_utils.deploy.reports.summary import format_machine_notes
from ..common import modules
from ..common.modules import require_success
from ..common.playbook_options import read_given
from ..service.service_calls import combine
from . import report

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def write(task: Task) -> StepResult:
    """Write the files of this host. The task must be delegated to the controller."""
    directory, manager = os.path.join(_find_folder(task), task.host), task.host_plan["manager"]
    files = build_config_entries(task.host_plan, directory=directory)
    folder: modules.FileOptions = {"path": directory, "state": "directory", "mode": "0755"}
    configs: modules.ConfigOptions = {"version": task.plan["version"], "files": files, "exclusive": True}
    results = [require_success(modules.FILE(folder).run(task)), require_success(modules.CONFIG(configs).run(task))]
    if manager:
        path, nodes = f"{directory}/watchdog.esconfig", manager["watchdog"]["nodes"]
        results.append(require_success(modules.WATCHDOG({"path": path, "nodes": nodes}).run(task)))
    return {key: value for key, value in combine(results).items() if key != "ansible_facts"}  # of the controller


def tell(task: Task) -> None:
    """Print the advice about the plan, and where the files are. Runs once."""
    hosts = list(map(str, task.variables["ansible_play_hosts"]))
    advice = format_machine_notes({host: task.plan["hosts"][host].get("notes", []) for host in hosts})
    verb = "Would be written" if task.is_dry_run else "Written"
    report.tell(task, lines=[*advice, f"{verb} to {_find_folder(task)}: {', '.join(hosts)}"])


def _find_folder(task: Task) -> str:
    here = os.environ.get("PWD") or task.variables["inventory_dir"]
    return os.path.join(here, read_given(task.variables, task._templar).read("render_directory"))
