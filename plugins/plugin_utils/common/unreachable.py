# SPDX-License-Identifier: GPL-3.0-or-later
"""What becomes of a step whose host cannot be reached, where Ansible would not let the playbook go on.

Ansible runs no rescue for such a host, so its turn would end without a summary. And with any_errors_fatal, it fails
all hosts even if the task has ignore_unreachable (ansible-core 2.16 to 2.22).
"""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleConnectionFailure

from ...module_utils.common.errors import Again, HostError, Problem, Remedy
from .refusals import is_ours
from .remote import notes
from .remote.relays import find_last_reason

if t.TYPE_CHECKING:
    from .action import Result
    from .step import Task

IN_TURN = "__services_is_turn"  # set by take_turn.yml and take_over.yml of the role services


def run_step(task: Task, step: t.Callable[[], Result]) -> Result:
    """Return the result of a step. An unreachable host fails it in a turn, and only warns if the task allows that."""
    keywords, is_in_turn = task._task, bool(task.variables.get(IN_TURN))
    if keywords.ignore_unreachable:  # if the operator has set it, it means what Ansible makes of it
        is_handled = (is_in_turn or keywords.any_errors_fatal) and _is_own_keyword(keywords)
    else:
        is_handled = is_in_turn
    if not is_handled:
        return step()
    try:
        result = step()
    except AnsibleConnectionFailure as error:
        result = {"unreachable": True, "msg": error.message}
    if not result.pop("unreachable", False):
        return result
    task.forget_temporary_directory()  # Ansible would log in again to remove it
    notes.mark_slow(task.target)  # so that another host relays the requests for the summary
    text = f"the host cannot be reached: {find_last_reason(str(result.get('msg', '')))}"
    if keywords.ignore_unreachable:
        task.warn(f"{task.target}: {text}")
        return {"changed": bool(result.get("changed"))}
    problem = Problem("machine-unreachable", text, "", task.target, [Remedy("When it is back", Again())])
    return {**result, "failed": True, **HostError.of(problem).facts()}


def _is_own_keyword(keywords: t.Any) -> bool:
    """Tell whether ignore_unreachable is set in a file of the collection, and not inherited from an operator's."""
    return is_ours(keywords) and (is_ours(keywords.get_play()) or "ignore_unreachable" in keywords.get_ds())
