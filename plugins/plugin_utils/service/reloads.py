# SPDX-License-Identifier: GPL-3.0-or-later
"""Reloads an installed node if its peers accept its certificate files, or are reloaded by the same task.

Ansible does not tell which hosts a handler or a condition selects, so each host enters itself in a note of the run.
"""

from __future__ import annotations

import contextlib
import dataclasses
import shlex
import time
import typing as t

from ...module_utils.common.errors import ServiceError
from ...module_utils.common.wait import wait_until
from ...module_utils.service.context import TaskContext
from ...module_utils.service.controlling import peer_verdict
from ...module_utils.service.states import Step
from ..common import ansible_internals
from ..common.remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.service.controlling.peer_verdict import Verdict
    from ..common.action import Arguments, Result

# How long to wait for a host that has a free fork to begin the task, and for one that has begun to finish a step.
ARRIVAL_S, STEP_S = 15.0, 120.0
_DEFAULT_FORKS = 5
_ASKING, _WILLING, _RELOADED, _FAILED = "asking", "willing", "reloaded", "failed"

_Entries = dict[str, dict[str, t.Any]]


class Roster:
    """The hosts that run one task.

    ``size``: how many of a batch may. ``at_once``: how many run in parallel. ``batch``: the first host of the batch.
    """

    ansible = peer_verdict.ANY_HOSTS  # the start of an ad hoc command for all hosts of the play

    def __init__(self, task: str, host: str, size: int, at_once: int, batch: str = "") -> None:
        self._note, self._host, self._size, self._at_once = f"reload {task}", host, size, at_once
        self._batch = batch

    @classmethod
    def of(cls, task: t.Any, variables: t.Mapping[str, t.Any], host: str) -> Roster:
        batch = variables.get("ansible_play_batch") or [host]
        name = f"{ansible_internals.identify_play()} {task.args.get('name')}"
        if task.delegate_to and "ansible_loop_var" in variables:  # any host may be the next item
            return cls(name, host, len(variables["groups"]["all"]), 1)
        forks = int(variables.get("ansible_forks") or 1)
        play, name = task.get_play(), f"{task.get_path()} {name}"
        roster = cls(name, host, 1 if task.run_once else len(batch), min(forks, task.throttle or forks), batch[0])
        sources = [f"--inventory={source}" for source in variables.get("ansible_inventory_sources") or ()]
        become = ["--become"] if task.become else []  # a host on which root logs in may have no sudo
        size = len(variables.get("ansible_play_hosts") or batch)
        more_forks = [f"--forks={size}"] if size > min(forks, _DEFAULT_FORKS) else []
        roster.ansible = shlex.join(["ansible", *sources, ",".join(play.hosts), *more_forks, *become])
        return roster

    @contextlib.contextmanager
    def join(self) -> t.Iterator[None]:
        with notes.lock_note(self._note):
            entries: _Entries = notes.load(self._note) or {}
            if self._host in entries:  # the handler runs a second time
                entries = {host: entry for host, entry in entries.items() if entry["runs"]}
            own = {"phase": _ASKING, "verdict": None, "runs": True, "batch": self._batch}
            notes.store(self._note, {**entries, self._host: own})
        try:
            yield
        finally:
            self.update(runs=False)

    def update(self, **changes: object) -> None:
        with notes.lock_note(self._note):
            entries = notes.load(self._note, is_required=True)
            own = entries[self._host]
            own.update(changes)
            if not own["runs"] and own["phase"] != _RELOADED:
                own["phase"] = _FAILED
            notes.store(self._note, entries)

    def _read_others(self) -> _Entries:
        entries: _Entries = notes.load(self._note, is_required=True)
        return {host: each for host, each in entries.items() if host != self._host and each["batch"] == self._batch}

    def list_earlier(self) -> list[Verdict]:
        """Return the verdicts of the hosts that earlier batches have reloaded."""
        entries: _Entries = notes.load(self._note, is_required=True)
        earlier = {host: entry for host, entry in entries.items() if entry["batch"] != self._batch}
        return _list_verdicts(earlier, _RELOADED)

    def _has_free_fork(self, others: _Entries) -> bool:
        return 1 + sum(bool(entry["runs"]) for entry in others.values()) < self._at_once

    def await_peers(self, verdict: Verdict) -> _Entries:
        """Wait until it is known whether the task also reloads the peers that object."""
        conflicts = [] if verdict["fault"] else peer_verdict.list_new_conflicts(verdict)
        deadline = time.monotonic() + ARRIVAL_S

        def is_known(others: _Entries) -> bool:
            verdicts = _list_verdicts(others, _WILLING, _RELOADED, _FAILED)
            if all(peer_verdict.find_peer(conflict, verdicts) for conflict in conflicts):
                return True
            if _has_phase(others, _ASKING):
                return False
            return len(others) + 1 >= self._size or not self._has_free_fork(others) or time.monotonic() > deadline

        return wait_until(self._read_others, is_known, timeout_s=STEP_S).last

    def await_reloads(self) -> _Entries:
        """Wait for the hosts that have begun. Each later host checks itself against this one."""
        return wait_until(
            self._read_others, lambda seen: not _has_phase(seen, _ASKING, _WILLING), timeout_s=STEP_S
        ).last


def _has_phase(entries: _Entries, *phases: str) -> bool:
    return any(entry["phase"] in phases for entry in entries.values())


def _list_verdicts(entries: _Entries, *phases: str) -> list[Verdict]:
    return [entry["verdict"] for entry in entries.values() if entry["verdict"] and entry["phase"] in phases]


def reload(run: t.Callable[[Result], Result], arguments: Arguments, roster: Roster, *, is_dry_run: bool) -> Result:
    """Ask the peers, reload, and ask them again. ``run`` runs the module; a refusal raises ServiceError."""
    rehearsal = dataclasses.replace(TaskContext.read(arguments), step=Step.REHEARSE).add_to(arguments)
    with roster.join():
        before = run(rehearsal)
        if before.get("failed"):
            return _warn_in_check_mode(run(arguments), before["msg"]) if is_dry_run else before
        verdict = before.get("verdict")
        roster.update(phase=_WILLING, verdict=verdict)
        try:
            if verdict and not _is_forced(arguments, verdict):
                others = roster.await_peers(verdict)
                willing, failed = _list_verdicts(others, _WILLING, _RELOADED), _list_verdicts(others, _FAILED)
                earlier = roster.list_earlier()
                peer_verdict.check_earlier(verdict, earlier)
                # In check mode, earlier batches have not reloaded and still object.
                peer_verdict.check_reload(verdict, [*willing, *earlier], failed)
        except ServiceError as error:
            if not is_dry_run:
                error.hint += f". {peer_verdict.advise_to_reload(str(arguments.get('name')), roster.ansible)}"
                raise
            return _warn_in_check_mode(run(arguments), str(error))
        result = run(arguments)
        if result.get("failed"):
            return result
        roster.update(phase=_RELOADED)
        if is_dry_run or not verdict:
            return result
        reloaded = [*_list_verdicts(roster.await_reloads(), _RELOADED), *roster.list_earlier()]
        return _add_verdict(result, run(rehearsal).get("verdict"), reloaded)


def _is_forced(arguments: Arguments, verdict: Verdict) -> bool:
    cluster = arguments.get("cluster")
    return isinstance(cluster, dict) and cluster.get("override") in {verdict["service"], cluster.get("name")} - {None}


def _add_verdict(result: Result, verdict: Verdict | None, reloaded: t.Sequence[Verdict]) -> Result:
    if not verdict:
        return _warn(result, ["The node was reloaded, but its peers could not be asked about its certificate again"])
    try:
        return _warn(result, peer_verdict.check_result(verdict, reloaded))
    except ServiceError as error:
        return {**result, "failed": True, **error.facts()}


def _warn_in_check_mode(result: Result, refusal: str) -> Result:
    text = f"Unless an earlier task changes the certificate files, the real run fails with: {refusal}"
    return result if result.get("failed") else _warn(result, [text])


def _warn(result: Result, warnings: t.Sequence[str]) -> Result:
    return {**result, "warnings": [*result.get("warnings", ()), *warnings]} if warnings else result
