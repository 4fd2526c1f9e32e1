# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls a function of ``module_utils`` on a Linux host, through a module that has only the code which it imports."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ansible import constants
from ansible.errors import AnsibleAuthenticationFailure, AnsibleConnectionFailure, AnsibleError
from ansible.utils.display import Display

from ...module_utils.common import dry_runs
from ...module_utils.common.errors import HostError
from ...module_utils.host import calls
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.host.files import atomic
from . import ansible_internals, packed_modules
from .remote.logins import visit_host

if t.TYPE_CHECKING:
    from ...module_utils.host.calls import P, R

_PRINTS_ANSWERS = 3
# Ansible packs a module with the files that it imports.
_MODULE = """\
#!/usr/bin/python
from {host}.payload import compile_once
compile_once()
from {host}.call_module import main
import {called}
main()
"""


class Action(t.Protocol):
    """What a call needs of an action, whose base class imports code that makes calls."""

    limits_time: bool
    shows_progress: bool

    @property
    def target(self) -> str: ...
    @property
    def is_on_windows(self) -> bool: ...
    @property
    def is_dry_run(self) -> bool: ...
    @property
    def passed_on(self) -> dict[str, t.Any]: ...
    def retire_dead_connection(self) -> None: ...
    def suppress_logging(self) -> t.ContextManager[None]: ...
    def run_command(self, command: str, *, sudoable: bool = True) -> object: ...
    def run_module(self, arguments: dict[str, t.Any] | None = None, **how: t.Any) -> dict[str, t.Any]: ...


def call(action: Action, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
    """Run a function, or a method of a record, on the host of an action. Raise ModuleFailed if it fails.

    A dry run must pass ``check=True``, or call a function that is ``read_only``. Any other call raises TypeError.
    """
    if action.is_on_windows:
        raise HostError(f"{action.target} runs Windows, where this task is not available", hint="Nothing was changed")
    if action.is_dry_run:
        dry_runs.require_harmless(function, keywords)
    if not action.limits_time:
        action.retire_dead_connection()
    with _hide_answer(action):
        result = action.run_module(
            {"call": calls.pack(function, arguments, keywords)}, module_name=_make_module(function.__module__)
        )
    result.pop("invocation", None)
    if "ansible_facts" in result:  # the Python that Ansible has found, which each task would search for again
        action.passed_on["ansible_facts"] = result["ansible_facts"]
    if result.get("failed") or result.get("unreachable"):
        result.pop("answer", None)
        raise ModuleFailed(result)
    return calls.unpack(action.target, function, result)


def call_on(action: Action, host: str, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
    """Do as ``call`` on any host of the inventory, also one outside --limit. A failed login raises ModuleFailed."""
    if host == action.target:
        return call(action, function, *arguments, **keywords)
    try:
        with visit_host(action, host) as visitor:
            visitor.shows_progress = action.shows_progress
            return call(visitor, function, *arguments, **keywords)
    except AnsibleError as error:
        raise ModuleFailed({"failed": True, "msg": error.message}) from None


@contextlib.contextmanager
def _hide_answer(action: Action) -> t.Iterator[None]:
    """Keep the connection from printing an answer, which may hold secrets. It would do so from -vvv on.

    That also hides why a login has failed, so a command without an answer then fails in the open.
    """
    display = Display()
    if max(display.verbosity, getattr(display, "log_verbosity", 0)) < _PRINTS_ANSWERS:  # the second from 2.17 on
        yield
        return
    try:
        with action.suppress_logging():
            yield
    except AnsibleAuthenticationFailure:  # another attempt could lock the account
        raise
    except AnsibleConnectionFailure:
        action.run_command("true", sudoable=False)
        raise


def _make_module(called: str) -> str:
    """Write the module for the functions of one file into Ansible's temporary directory, and return its name."""
    name = packed_modules.GENERATED_PREFIX + called.partition(".module_utils.")[2].replace(".", "_")
    path = Path(constants.DEFAULT_LOCAL_TMP, name, f"{name}.py")  # type: ignore[attr-defined] # set at import
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        text = _MODULE.format(host=calls.__name__.rpartition(".")[0], called=called)
        atomic.write(path, text.encode(), mode=0o600, durable=False)
    return ansible_internals.add_module(path)
