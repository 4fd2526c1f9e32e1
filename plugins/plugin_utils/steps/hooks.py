# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps track of the operator's hooks on one host, so that a later run finishes those that this one cannot.

The steps return ``services_hooks``: the task files by their kind, and whether this run still owes the ``after`` hooks.
Only such hooks need the marker on the host, so without them no step connects to it.
"""

from __future__ import annotations

import os
import typing as t
from dataclasses import dataclass, replace

from ...module_utils.common.errors import Again, Problem, Remedy, format_problem_lines
from ...module_utils.deploy import hook_marker
from ...module_utils.deploy.hook_marker import Marker
from ...module_utils.deploy.plan.variables import check_hooks
from ...module_utils.host.coordination import Notes
from ..common import runs
from ..common.action import TaskFailure
from ..common.remote import notes
from ..deploy import hooks
from ..service import schedule

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


@dataclass(frozen=True)
class Hooks:
    """The hooks of a host in this run, as paths on the controller."""

    before: t.Sequence[str] = ()
    after: t.Sequence[str] = ()
    others: t.Sequence[str] = ()  # those in the marker that ``after`` does not finish
    is_unfinished: bool = False  # the host has the marker, and this run has to run ``after``; never in a dry run
    is_open: bool = False  # the ``before`` hooks have begun, and the ``after`` hooks have not ended
    is_in_before: bool = False  # a failure now leaves the nodes running
    can_defer: bool = False  # should the hooks of an earlier run fail, they may wait for this host's turn


_HOOKS = Notes[Hooks]("hooks", lasts_for_playbook=True)
_WAITING = Notes[list[str]]("hosts that wait for the hooks of")


def check(task: Task, *, has_turn: bool | None = None, may_pause: bool = False, updates: bool = False) -> StepResult:
    """Load the hooks before the first stop, and take over those that an earlier run has left.

    ``has_turn``: the playbook will stop this host; by default as scheduled. A bad file that will not run only warns.
    ``may_pause``: the playbook may end before that turn. ``updates``: the hooks ``patch`` are loaded too.
    """
    if not hooks.read_settings(task):
        return {**_keep(task, Hooks()), "skipped": True}
    will_run = bool(schedule.list_needing([task.host])) if has_turn is None else has_turn
    kinds = ["before", "patch", "after"] if updates else ["before", "after"]
    files, problems, doubts = _load(task, kinds, is_in_turn=False)
    _refuse(problems if will_run else ())
    found = Hooks(files["before"], files["after"])
    left = _read_marker(task) if hooks.read_names(task, "after") else None
    if left:
        _refuse(problems)
        found = replace(found, others=_list_others(left, found.after))
        if found.others:
            task.warn(f"{task.host}: {hooks.describe_unfinished(task, _locate(task), found.others)}")
    _warn(task, [*problems, *doubts])
    if not (left and _can_take_over(task, left, found.after)):
        return _keep(task, found)
    can_defer = left.has_before_failed and will_run and not may_pause
    line = f"an earlier run has left the 'after' hooks, which {'would' if task.is_dry_run else 'will'} run again"
    task.say(f"{line}. If they fail, they wait for this host's turn" if can_defer else line)
    found = replace(found, is_unfinished=not task.is_dry_run, can_defer=can_defer)
    return {**_keep(task, found), "changed": task.is_dry_run}


def begin(task: Task) -> StepResult:
    """Write the marker, before the ``before`` hooks run."""
    files = load_for_turn(task, ["before", "after"])
    found = Hooks(files["before"], files["after"], is_open=True)
    if not found.after or task.is_dry_run:
        return _keep(task, found)
    found = replace(found, others=_list_others(_read_marker(task), found.after), is_unfinished=True, is_in_before=True)
    _write_marker(task, [*found.others, *found.after])
    return {**_keep(task, found), "changed": True}


def load_for_turn(task: Task, kinds: t.Sequence[str]) -> dict[str, list[str]]:
    """Return the files of the hooks that are about to run, or raise TaskFailure."""
    files, problems, doubts = _load(task, kinds, is_in_turn=True)
    _refuse(problems)
    _warn(task, doubts)
    return files


def end_before(task: Task) -> None:
    _keep(task, replace(_recall(task.host), is_in_before=False))


def record_failure(task: Task) -> bool:
    """Tell the next run if a ``before`` hook has failed, so that the nodes were not stopped. Return whether one has."""
    found = _recall(task.host)
    if found.is_in_before:
        _write_marker(task, [*found.others, *found.after], has_before_failed=True)
    return found.is_in_before


def finish(task: Task) -> StepResult:
    """Clear the marker of the ``after`` hooks that have just succeeded."""
    found = _recall(task.host)
    if found.is_unfinished and found.others:
        _write_marker(task, found.others)
    elif found.is_unfinished:
        _remove_marker(task)
    ended = replace(found, is_unfinished=False, is_open=False, is_in_before=False)
    return {**_keep(task, ended), "changed": found.is_unfinished}


def list_cut_short(hosts: t.Iterable[str]) -> list[str]:
    """List the hosts that have left their turn between the hooks. Without a failure, only a hook can cause that."""
    begun = (schedule.Stage.BEGUN, schedule.Stage.WORKED)
    return [host for host in hosts if _recall(host).is_open and schedule.find_stage(host) in begun]


def list_unfinished(hosts: t.Iterable[str]) -> list[str]:
    """List the hosts on which this run still has to run the ``after`` hooks."""
    return [host for host in hosts if _recall(host).is_unfinished]


def resume(task: Task) -> StepResult:
    """Begin to finish the hooks of an earlier run. ``tries_after``: a first attempt runs the ``after`` hooks alone."""
    notes.keep(_WAITING.of(task.host), list(map(str, task.variables["ansible_play_hosts"])))
    found = _recall(task.host)
    return {"tries_after": bool(found.before or found.can_defer)}


def review(task: Task, *, are_turns_over: bool) -> StepResult:
    """Decide whether both kinds of hooks are repeated now, because the ``after`` hooks can depend on the others.

    They may also need the restart itself, as a test of the new version does. So they can wait for it, but only once.
    """
    found = _recall(task.host)
    repeats = found.is_unfinished and (are_turns_over or not found.can_defer)
    return {**_keep(task, replace(found, can_defer=False)), "repeats": repeats}


def give_up(task: Task) -> None:
    """Fail because the hooks of an earlier run have failed again."""
    purpose = "If you have done their work by hand, or they cannot succeed until the host is restarted"
    removal = hooks.build_removal(task, _locate(task))
    text = (
        f"The 'after' hooks that an earlier run left unfinished on {task.host} have failed again. The error is above."
    )
    raise TaskFailure.of([], text, [Remedy("When the cause is fixed", Again()), Remedy(purpose, removal, Again())])


def confirm(task: Task) -> None:
    """Fail if a host has become unreachable in the first attempt at its hooks, which does not stop the others."""
    hosts, left = task.variables["ansible_play_hosts_all"], task.variables["ansible_play_hosts"]
    waiting = {waiter for host in hosts for waiter in notes.recall(_WAITING.of(host)) or ()}
    if dropped := sorted(waiting.difference(left)):
        raise TaskFailure.of(
            [],
            f"{', '.join(dropped)} dropped out while the hooks of an earlier run were being finished. The error is "
            "above. When the cause is fixed, run the playbook again.",
        )


def _recall(host: str) -> Hooks:
    return notes.recall(_HOOKS.of(host)) or Hooks()


def _keep(task: Task, found: Hooks) -> StepResult:
    notes.keep(_HOOKS.of(task.host), found)
    return {"before": list(found.before), "after": list(found.after), "is_unfinished": found.is_unfinished}


def _load(
    task: Task, kinds: t.Sequence[str], *, is_in_turn: bool
) -> tuple[dict[str, list[str]], list[Problem], list[Problem]]:
    """Return the files by their kind, the faults that they are sure to meet, and those that they may meet."""
    files, problems = hooks.find_files(task, kinds)
    certain, possible = hooks.load_files(files, is_in_turn=is_in_turn)
    return files, problems + certain, possible


def _refuse(problems: t.Sequence[Problem]) -> None:
    if problems:
        raise TaskFailure.of([problem.facts() for problem in problems], "The hooks cannot run:")


def _warn(task: Task, problems: t.Sequence[Problem]) -> None:
    for line in format_problem_lines([problem.facts() for problem in problems]):
        task.warn(line)
    if slip := check_hooks(hooks.read_settings(task), False):
        task.warn(f"eventstore_turn {slip}")  # the plan sees no variable of a play


def _can_take_over(task: Task, left: Marker, after: t.Sequence[str]) -> bool:
    """Tell whether another run has left these hooks. Raise TaskFailure if it is still at work."""
    if runs.is_other_run_here(left.owner):
        text = f"the run {left.owner} is between the 'before' and 'after' hooks of this host"
        _refuse([Problem("hooks-running", text, "Wait until it has ended", task.host)])
    # The name is enough to run them, because it may be a corrected copy. The marker is cleared more strictly.
    return not left.after or not set(map(os.path.basename, left.after)).isdisjoint(map(os.path.basename, after))


def _list_others(left: Marker | None, after: t.Sequence[str]) -> list[str]:
    if left is None:
        return []
    same = hooks.identify_left(left.after, after)
    return [path for path in left.after if path not in same]


def _locate(task: Task) -> str:
    return hook_marker.locate(task.host_plan["config_dir"])


def _read_marker(task: Task) -> Marker | None:
    if not task.is_on_windows:
        return task.call(hook_marker.read, _locate(task))
    with task.open_windows() as host:
        content = host.read(_locate(task))
    return None if content is None else hook_marker.decode(content)


def _write_marker(task: Task, after: t.Sequence[str], *, has_before_failed: bool = False) -> None:
    marker = Marker(runs.identify_play(), list(after), has_before_failed)
    if task.is_on_windows:
        with task.open_windows() as host:
            host.put(_locate(task), hook_marker.encode(marker))
    else:
        task.call(hook_marker.write, _locate(task), marker)


def _remove_marker(task: Task) -> None:
    if task.is_on_windows:
        with task.open_windows() as host:
            host.remove(_locate(task))
    else:
        task.call(hook_marker.remove, _locate(task))
