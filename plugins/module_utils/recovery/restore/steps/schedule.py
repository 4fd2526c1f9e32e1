# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""A restore on one page: its steps in order, and when each is needed.

Each step is one task of the playbook, so none begins before the last has ended on all hosts. A step is the method of
that name in coordinator.py (data), or with ``in_action`` in plugin_utils/recovery/restore_steps.py (hosts, services).
The step inspect comes before all these, in playbooks/tasks/restore_steps.yml. For the repository, see offsite.py.
"""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from .run import RestoreRun


class Step(t.NamedTuple):
    """``is_needed`` gives all hosts the same answer. ``once``: the first host does the step for all.

    ``file``: in playbooks/tasks, for a step that the usual task of its phase cannot do.
    ``in_action``: RestoreSteps does the step, and may call the coordinator's step of the same name.
    """

    name: str
    title: str
    is_needed: t.Callable[[RestoreRun], object] = lambda _run: True
    once: bool = False
    file: str = ""
    in_action: bool = False


class Phase(t.NamedTuple):
    """Steps of which it is known, when the first begins, which are needed. ``file``: has the task that does one."""

    name: str
    file: str
    steps: tuple[Step, ...]

    def describe_task(self, step: Step) -> dict[str, object]:
        """Return what the playbook needs to include the task of a step."""
        return {"file": step.file or self.file, "name": step.title, "steps": [step.name]}


_FIND = (
    Step("require_hosts", "Check that all hosts answer", once=True, in_action=True),
    Step("look", "Check the nodes and list the backups"),
    Step("check_hosts", "Check the requirements on every host", once=True, in_action=True),
    Step(
        "look",
        "List the backups on the hosts outside of --limit",
        lambda run: run.request.other_hosts,
        file="restore_find_limited.yml",
    ),
    Step("decide", "Find the backup and any interrupted restore", once=True),
)
_PREPARE = (
    Step(
        "describe",
        "List the files of the backup on the hosts outside of --limit",
        lambda run: run.request.other_hosts,
        file="restore_outside.yml",
    ),
    Step("survey", "Read the logs", lambda run: run.plan.reads_sources and not run.request.other_hosts),
    Step(
        "download",
        "Look for a better source in off-site storage",
        lambda run: run.may_search_offsite or run.may_replace_backup,
        once=True,
    ),
    Step("describe", "Choose the files to restore", lambda run: run.plan.reads_sources),
    Step("measure", "Compare the data of each node with the new files"),
    Step(
        "warn",
        "Warn of subscriptions that may skip restored events",
        lambda run: run.plan.must_replace and not (run.request.other_hosts or run.request.clone_of),
        once=True,
        in_action=True,
    ),
    Step("approve", "Check and show the plan", once=True),
    Step("try_stop", "Check that the services could be stopped", in_action=True),
    Step(
        "conclude",
        "End the dry run",
        lambda run: run.request.is_dry_run and not run.request.clone_of,
        once=True,
        in_action=True,
    ),
    Step(
        "stage",
        "Stage the new files while the nodes run",
        lambda run: run.plan.must_stage and not (run.request.is_dry_run or run.request.prepares_clone),
        in_action=True,
    ),
)
_EXCHANGE = (
    Step("relay", "Copy missing files to the controller", lambda run: run.waiting_hosts, in_action=True),
    Step(
        "relay",
        "Copy missing files from the hosts outside of --limit",
        lambda run: run.waiting_hosts and run.request.other_hosts,
        file="restore_outside.yml",
    ),
    Step("receive", "Copy missing files from the controller", lambda run: run.waiting_hosts, in_action=True),
    Step("abandon", "Check that all hosts have staged their files", lambda run: run.waiting_hosts),
    # All hosts stop at the same time, so one that refuses would leave the others down. Staging can take hours.
    Step(
        "retry_stop",
        "Check again that the services could be stopped",
        lambda run: run.plan.must_replace and not run.request.other_hosts,
        in_action=True,
    ),
    Step("stop", "Stop the services", lambda run: run.plan.must_replace, in_action=True),
    Step("discard", "Delete the old data where the new files do not fit", lambda run: run.plan.delete_data_on),
    Step("replace", "Exchange the files", lambda run: run.plan.must_replace),
    Step("start", "Start the services", in_action=True),
    Step("review", "Read the end of the old logs", lambda run: not run.request.other_hosts),
    Step("advise", "Find the command that undoes the restore", once=True),
    Step("wait", "Wait for the cluster", file="restore_wait.yml"),
    Step("finish", "Record the end of the restore"),
    Step("tidy", "Remove empty directories of old data, and keep the backup on a host"),
    Step("summarize", "Say what was restored", lambda run: not run.request.other_hosts, once=True),
)
# A dry run and the first half of a clone end before the last phase.
PHASES = (
    Phase("find", "restore_planning.yml", _FIND),
    Phase("prepare", "restore_planning.yml", _PREPARE),
    Phase("exchange", "restore_executing.yml", _EXCHANGE),
)
STEPS = {step.name: step for phase in PHASES for step in phase.steps if not step.file}


def list_tasks(name: str, run: RestoreRun) -> list[dict[str, object]]:
    """Return the tasks that a run needs in the phase of this name."""
    phase = next(each for each in PHASES if each.name == name)
    return [phase.describe_task(step) for step in phase.steps if step.is_needed(run)]
