# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks of a long job, which ``playbooks/tasks/job.yml`` runs in their order.

A job has a table of steps, a function that decides which of them this run needs, and a function that does one.
"""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from .step import StepResult


class JobTask(t.NamedTuple):
    """A task with this ``name``, in which these ``hosts`` do a ``step`` of the job's table.

    ``is_guarded``: a host that cannot be reached does not end the run, so the job must notice that it has no result.
    ``file``: in playbooks/tasks, for a step that needs more than one plain task, such as hooks or a delegation.
    """

    name: str
    step: str
    hosts: t.Sequence[str]
    is_guarded: bool = False
    file: str = "job_step.yml"


def schedule(do: t.Callable[..., object], tasks: t.Iterable[JobTask]) -> StepResult:
    """Return the result of the step that decides. ``do``: the step that does a task; it gets the keyword ``step``."""
    run = f"{do.__module__.rpartition('.')[2]}.{do.__name__}"
    return {"tasks": [{**task._asdict(), "hosts": list(task.hosts), "run": run} for task in tasks]}
