# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds and checks the task files of eventstore_turn. Ansible would read an ``after`` hook only after the restart."""

from __future__ import annotations

import os
import shlex
import typing as t
from pathlib import Path

from ansible import context
from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook, Problem, Remedy, Shell
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.script import literal

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action

_OUR_PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
# The values of preflight_playbook in the runs that finish hooks. Playbook scale and an operator's own plays have none.
_FINISHING = (None, "move_data", "patch", "promote", "rolling_restart", "rolling_upgrade")


def read_names(action: Action, kind: str) -> object:
    """Return the hooks of one kind as the operator has written them."""
    return (action.resolve(action.variables.get("eventstore_turn")) or {}).get(kind) or []


def list_directories(variables: t.Mapping[str, t.Any]) -> list[str]:
    """Return the directories in which a relative path is looked up, in order.

    In an imported playbook, playbook_dir is the collection's. Only the command line then names the operator's.
    """
    started = [os.path.dirname(path) or "." for path in context.CLIARGS.get("args") or () if os.path.isfile(path)]
    given = [variables.get("inventory_dir"), variables.get("playbook_dir"), *started, "."]
    directories = dict.fromkeys(os.path.abspath(path) for path in given if path)
    return [path for path in directories if Path(path).resolve() != _OUR_PLAYBOOKS]


def find_files(action: Action, kinds: t.Iterable[str]) -> tuple[dict[str, list[str]], list[Problem]]:
    """Return the paths of the hooks by their kind, and a problem for each that Ansible could not include."""
    files: dict[str, list[str]] = {kind: [] for kind in kinds}
    problems = []
    directories = list_directories(action.variables)
    for kind, paths in files.items():
        names, where = read_names(action, kind), f"eventstore_turn.{kind}"
        if not isinstance(names, list) or not all(isinstance(name, str) for name in names):
            hint = f"Put the tasks in a file, and write {kind}: [tasks/{kind}.yml]"
            problems.append(Problem("hook-invalid", "expected a list of file names", hint, where))
            continue
        for name in names:
            tried = [os.path.abspath(os.path.join(each, os.path.expanduser(name))) for each in directories]
            path = next(filter(os.path.isfile, tried), None)
            if path is None:
                text = f"there is no file {' or '.join(dict.fromkeys(tried))} on the controller"
                problems.append(Problem("hook-invalid", text, "Correct the name, or create the file", where))
            elif fault := _check_content(action, path):
                problems.append(Problem("hook-invalid", f"{path} {fault}", "Correct the file", where))
            else:
                paths.append(path)
    return files, problems


def _check_content(action: Action, path: str) -> str:
    """Return why a file is not a task file; empty if it is one."""
    try:
        tasks = action.load_yaml(path)
    except AnsibleError as error:
        line = getattr(error.obj, "line_num", None)  # before ansible-core 2.19, the message has it
        return f"cannot be read{f' at line {line}' if line else ''}: {error.message.strip().rstrip('.')}"
    if tasks is None:
        return ""
    if not isinstance(tasks, list) or not all(isinstance(task, dict) for task in tasks):
        return "is not a list of tasks, each of which begins with a hyphen"
    return "is a playbook, expected only its tasks" if any("hosts" in task for task in tasks) else ""


def build_removal(action: Action, marker: str) -> Shell:
    """Return the command with which an operator gives up the unfinished hooks of a host."""
    return Shell(action.host, f"Remove-Item {literal(marker)}" if action.is_on_windows else f"rm {shlex.quote(marker)}")


def note_unfinished(action: Action, marker: str) -> list[str]:
    """Return a note about a host that has the marker, for a run that will not finish its hooks."""
    if action.variables.get("preflight_playbook") in _FINISHING and read_names(action, "after"):
        return []
    finish = Remedy("To run them, with the same eventstore_turn", Playbook("rolling_restart"))
    forget = Remedy("If they are no longer needed", build_removal(action, marker))
    return [f"an earlier run has not finished the 'after' hooks. {finish}. {forget}"]
