# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The order of the steps of a restore or a clone, and the tasks of the playbook that run them.

No step begins before the last has ended on all hosts. If Ansible works on all hosts at the same time, they can wait
for each other within a task, and a phase is one task. With fewer forks than hosts, each step needs a task of its own.
"""

from __future__ import annotations

import itertools
import typing as t

# The files in playbooks/tasks that run the steps.
_PLANNING, _EXECUTING = "restore_planning.yml", "restore_executing.yml"
_OUTSIDE, _WAITING = "restore_outside.yml", "restore_wait.yml"


class Step(t.NamedTuple):
    """``title``: of a task that does only this step. ``file``: empty if its phase's task can do it.

    ``is_limited``: whether only a restore with --limit has it, or only one without; None if both do.
    """

    name: str
    title: str
    file: str = ""
    is_limited: bool | None = None


class Phase(t.NamedTuple):
    """Steps that can share a task. Ansible prints warnings when a task ends, so planning has a task of its own."""

    title: str
    file: str
    steps: tuple[Step, ...]


class Task(t.TypedDict):
    """What the playbook includes: a file of playbooks/tasks, with the name and the steps of its task."""

    file: str
    name: str
    steps: list[str]


PLAN = Phase(
    "Plan the restore",
    _PLANNING,
    (
        Step("require_hosts", "Check that all hosts answer"),
        Step("look", "Check the nodes and list the backups"),
        Step("check_hosts", "Check the requirements on every host"),
        Step("look", "List the backups on the hosts outside of --limit", "restore_find_limited.yml", is_limited=True),
        Step("decide", "Find the backup and any interrupted restore"),
        Step("describe", "List the files of the backup on the hosts outside of --limit", _OUTSIDE, is_limited=True),
        Step("survey", "Read the logs", is_limited=False),
        Step("download", "Look for the point in off-site storage, if there is any", is_limited=False),
        Step("describe", "Choose the files to restore"),
        Step("measure", "Compare them with the data of each node"),
        Step("warn", "Warn of subscriptions that may skip restored events", is_limited=False),
        Step("approve", "Check and show the plan"),
        Step("try_stop", "Check that the services could be stopped"),
        Step("conclude", "Say what a dry run would do"),
    ),
)
EXECUTE = Phase(
    "Carry out the plan",
    _EXECUTING,
    (
        Step("stage", "Stage the new files while the nodes run"),
        Step("relay", "Copy any missing files to the controller"),
        Step("relay", "Copy any missing files from the hosts outside of --limit", _OUTSIDE, is_limited=True),
        Step("receive", "Copy any missing files from the controller"),
        Step("abandon", "Check that all hosts have staged their files"),
        # All hosts stop at the same time, so one that refuses would leave the others down. Staging can take hours.
        Step("retry_stop", "Check again that the services could be stopped", is_limited=False),
        Step("stop", "Stop the services, if files are left to exchange"),
        Step("discard", "Delete the old data where the backup does not fit beside them"),
        Step("replace", "Exchange the files that are left to exchange"),
        Step("start", "Make sure that the services run"),
        Step("review", "Read the end of the old logs"),
        Step("advise", "Find the command that undoes the restore"),
    ),
)
FINISH = Phase(
    "Record the end of the restore, and tidy up",
    _EXECUTING,
    (
        Step("wait", "Wait for the cluster", _WAITING),
        Step("finish", "Record the end of the restore"),
        Step("tidy", "Remove empty directories of old data, and keep the backup on a host"),
    ),
)
PHASES = (PLAN, EXECUTE, FINISH)


def list_tasks(*, only_plans: bool, is_limited: bool, has_all_forks: bool) -> list[Task]:
    """Return the tasks of a run. ``only_plans``: it is a dry run, or the first half of a clone."""
    tasks = []
    for phase in (PLAN,) if only_plans else PHASES:
        steps = [step for step in phase.steps if step.is_limited in (None, is_limited)]
        for file, adjacent in itertools.groupby(steps, key=lambda step: step.file):
            group = list(adjacent)
            if has_all_forks and not file and len(group) > 1:
                tasks.append(Task(file=phase.file, name=phase.title, steps=[step.name for step in group]))
            else:
                tasks += [Task(file=file or phase.file, name=step.title, steps=[step.name]) for step in group]
    return tasks


__all__ = ["PHASES", "Task", "list_tasks"]
