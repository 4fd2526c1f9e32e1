# SPDX-License-Identifier: GPL-3.0-or-later
"""The running task, as the functions of ``plugin_utils/steps`` get it."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.utils.display import Display

from . import host_calls
from .action import HostAction
from .passwords import warn_of_undefined
from .terminal import show

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import MachinePlan
    from ...module_utils.host.calls import P, R
    from .admin_login import AdminLogin
    from .windows_host import WindowsHost

# What a step returns to the playbook: changed, diff, warnings, and the values that a condition or a user reads.
StepResult = t.Mapping[str, object]


class Task(HostAction):
    """The first argument of a step. A step can run another one by calling it with the same task."""

    _supports_async = False
    _requires_connection = False  # many steps work only on the controller

    @property
    def host_plan(self) -> MachinePlan:
        return self.plan["hosts"][self.host]

    def call(self, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        """Run a function on this task's Linux host, as ``host_calls.call`` describes."""
        return host_calls.call(self, function, *arguments, **keywords)

    def call_on(self, host: str, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        """Run a function on any Linux host of the inventory."""
        return host_calls.call_on(self, host, function, *arguments, **keywords)

    @contextlib.contextmanager
    def open_windows(self) -> t.Iterator[WindowsHost]:
        """Yield this task's Windows host, whose work is done from here."""
        from .windows_host import WindowsHost  # a play without Windows hosts does not load it

        host = WindowsHost(self, self.host, self.is_dry_run)
        host.require_plain_task()
        yield host
        if host.commands:
            self.passed_on["commands"] = [*self.passed_on.get("commands", ()), *host.commands]

    def read_login(self) -> AdminLogin:
        """Return ``login``, with a warning if the inventory's password is a template that cannot be resolved."""
        for warning in warn_of_undefined(["password"], self.variables, self._templar):
            Display().warning(warning)  # not in the result: it explains the error that may follow
        return self.login

    def say(self, line: str) -> None:
        """Print a line about this task's host."""
        show(f"{self.host}: {line}")

    def warn(self, text: str) -> None:
        """Add a warning to the result of the task."""
        self.passed_on.setdefault("warnings", []).append(text)
