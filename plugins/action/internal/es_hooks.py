# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller half of es_hooks."""

from __future__ import annotations

import functools
import os
import typing as t

from ...module_utils.common.errors import Again, Problem, Remedy, format_problem_lines
from ...module_utils.deploy import hook_marker
from ...module_utils.deploy.hook_marker import Marker
from ...module_utils.deploy.plan.variables import check_hooks
from ...modules.internal.es_hooks import ARGUMENTS
from ...plugin_utils.common import runs
from ...plugin_utils.common.action import HostAction, Result, TaskFailure
from ...plugin_utils.common.terminal import show
from ...plugin_utils.deploy import hooks

if t.TYPE_CHECKING:
    from ...plugin_utils.common.windows_host import WindowsHost


class ActionModule(HostAction):
    """Finds the task files. It connects to the host only for the marker, which only ``after`` hooks need."""

    _supports_async = False
    _request: Result  # the arguments of the next call on the host

    @functools.cached_property
    def _params(self) -> Result:
        return self.read_arguments(ARGUMENTS)

    @property
    def _marker(self) -> str:
        return hook_marker.locate(self.plan["hosts"][self.host]["config_dir"])

    def act(self) -> Result:
        try:
            return self._finish() if self._params["state"] == "finished" else self._check_or_begin()
        except _HostFailure as failure:
            return failure.result

    def _check_or_begin(self) -> Result:
        is_beginning = self._params["state"] == "begun"
        files, problems = hooks.find_files(self, self._params["kinds"])
        is_in_turn = is_beginning or "before" not in files  # a turn of patch looks for its updates alone
        certain, possible = hooks.load_files(files, is_in_turn=is_in_turn)
        problems += certain
        if self._params["has_turn"]:
            _refuse(problems)
        result: Result = {"changed": False, "is_unfinished": False, "files": files}
        warnings = []
        if "after" in files and hooks.read_names(self, "after"):
            left = self._read_marker()
            if is_beginning:
                result.update(self._begin(left, files["after"]))
            elif left:
                _refuse(problems)
                result.update(self._take_over(left, files["after"]))
                if others := _list_others(left, files["after"]):
                    warnings.append(f"{self.host}: {hooks.describe_unfinished(self, self._marker, others)}")
        warnings += format_problem_lines([each.facts() for each in problems + possible])
        if slip := check_hooks(self.resolve(self.variables.get("eventstore_turn")) or {}, False):
            warnings.append(f"eventstore_turn {slip}")  # the plan sees no variable of a play
        return {**result, "warnings": warnings} if warnings else result

    def _begin(self, left: Marker | None, after: t.Sequence[str]) -> Result:
        is_written = self._write_marker([*_list_others(left, after), *after], self._params["has_before_failed"])
        return {"changed": is_written, "is_unfinished": is_written, "is_in_before": is_written}

    def _finish(self) -> Result:
        after = self._params["after"]
        others = [] if after is None else _list_others(self._read_marker(), after)
        is_changed = self._write_marker(others, False) if others else self._call_host(state="finished")["changed"]
        return {"changed": is_changed, "is_unfinished": False}

    def _take_over(self, left: Marker, after: t.Sequence[str]) -> Result:
        """Announce the hooks that another run has left, unless that run is still at work or had other hooks."""
        if runs.is_other_run_here(left.owner):
            text = f"the run {left.owner} is between the 'before' and 'after' hooks of this host"
            _refuse([Problem("hooks-running", text, "Wait until it has ended", self.host)])
        # The name is enough to run them, because it may be a corrected copy. The marker is cleared more strictly.
        if left.after and set(map(os.path.basename, left.after)).isdisjoint(map(os.path.basename, after)):
            return {}
        is_dry = bool(self._task.check_mode)
        can_defer = left.has_before_failed and self._params["has_turn"] and not self._params["may_pause"]
        verb = "would" if is_dry else "will"
        line = f"{self.host}: an earlier run has left the 'after' hooks, which {verb} run again"
        show(f"{line}. If they fail, they wait for this host's turn" if can_defer else line)
        purpose = "If you have done their work by hand, or they cannot succeed until the host is restarted"
        remedies = [
            Remedy("When the cause is fixed", Again()),
            Remedy(purpose, hooks.build_removal(self, self._marker), Again()),
        ]
        return {
            "changed": is_dry,
            "is_unfinished": not is_dry,
            "can_defer": can_defer,
            "remedies": [each.facts() for each in remedies],
        }

    def _read_marker(self) -> Marker | None:
        found = self._call_host(state="checked")["marker"]
        return Marker(**found) if found else None

    def _write_marker(self, after: t.Sequence[str], has_before_failed: bool) -> bool:
        """Return whether the marker was written, which it is not in a dry run."""
        marker = Marker(runs.identify_play(), list(after), has_before_failed)
        return bool(self._call_host(state="begun", **marker._asdict())["changed"])

    def _call_host(self, **request: object) -> Result:
        self._request = request
        result = super().act()
        if result.get("failed"):
            raise _HostFailure(result)
        return result

    def run_on_posix(self) -> Result:
        return self.run_module({**self._request, "path": self._marker})

    def on_windows(self, host: WindowsHost) -> Result:
        request = dict(self._request)
        state = request.pop("state")
        if state == "checked" or host.check_mode:
            content = host.read(self._marker)
            return {"changed": False, "marker": None if content is None else hook_marker.decode(content)._asdict()}
        if state == "begun":
            host.put(self._marker, hook_marker.encode(Marker(**request)))
        else:
            host.remove(self._marker)
        return {"changed": True}


class _HostFailure(Exception):
    """Carries the result of a failed call on the host, which is the result of the task."""

    def __init__(self, result: Result) -> None:
        super().__init__()
        self.result = result


def _list_others(left: Marker | None, after: t.Sequence[str]) -> list[str]:
    """Return the hooks of the marker that these files do not finish."""
    if left is None:
        return []
    same = hooks.identify_left(left.after, after)
    return [path for path in left.after if path not in same]


def _refuse(problems: t.Sequence[Problem]) -> None:
    if problems:
        raise TaskFailure.of([problem.facts() for problem in problems], "The hooks cannot run:")
