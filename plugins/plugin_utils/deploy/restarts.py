# SPDX-License-Identifier: GPL-3.0-or-later
"""Predicts the restarts that a deployment will leave pending.

es_service compares a process with the files on the disk, which a dry run has not written. So their part of the answer
comes from the results of es_distribution and es_config in check mode.
"""

from __future__ import annotations

import typing as t

from ...module_utils.deploy.plan.services import build_service_entries
from ...module_utils.host.coordination import Notes
from ..common.remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ...module_utils.service.result_types import NamedResult
    from ..common.action import Action

Reasons = dict[str, str]  # the path of a file -> why a server that has read it will need a restart

_UNWRITTEN: Notes[Reasons] = Notes("files that a dry run has not written", lasts_for_playbook=True)


def find_reasons(machine: MachinePlan, module: str, result: t.Mapping[str, t.Any]) -> Reasons:
    """Return the files in the result of a module whose change only a restart brings into effect."""
    if not result.get("changed"):
        return {}
    if module == "es_distribution":
        return {path: f"{path} would be replaced" for path in result.get("programs", ())}
    reasons = {}
    for file in result.get("files", ()) if module == "es_config" else ():
        if file.get("restart_options"):
            reasons[file["path"]] = f"{', '.join(file['restart_options'])} would change"
        elif file["changed"] and ("nodes" in file or machine["platform"] == "windows"):  # which goes by the time
            reasons[file["path"]] = f"{file['path']} would be written"
    return reasons


def add_reasons(machine: MachinePlan, results: t.Iterable[NamedResult], reasons: Reasons) -> list[NamedResult]:
    """Return the results of es_service with the reasons of each running service in ``restart_needed``."""
    files = {entry["name"]: [entry["executable"], *entry["files"]] for entry in build_service_entries(machine)}
    if manager := machine["manager"]:
        files[manager["service"]].append(manager["watchdog"]["path"])
    completed = []
    for result in results:
        own = [reasons[path] for path in files.get(result["item"], ()) if path in reasons and result.get("pid")]
        needed = list(dict.fromkeys([*own, *result.get("restart_needed", ())]))
        completed.append(t.cast("NamedResult", {**result, "restart_needed": needed}) if own else result)
    return completed


def note_unwritten(action: Action, module: str, result: t.Mapping[str, t.Any]) -> None:
    """Remember what a module of a dry run would have written."""
    if reasons := find_reasons(action.plan["hosts"][action.host], module, result):
        notes.keep(_UNWRITTEN.of(action.host), {**recall_unwritten(action), **reasons})


def recall_unwritten(action: Action) -> Reasons:
    return notes.recall(_UNWRITTEN.of(action.host)) or {}
