# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the error that ends one of our playbooks once, as plain text.

Ansible would print it twice for each host, once as JSON, in which a command cannot be pasted. A message that a user's
rescue block or another callback may read is never shortened.
"""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible import constants
from ansible.errors import AnsibleActionFail
from ansible.plugins.callback import CallbackBase

from . import ansible_internals
from .remote import notes
from .terminal import name_callback, show

_ROOT = Path(__file__).resolve().parents[3]
_SEE_ABOVE = "See the error above."
_FAILURE_HOOKS = frozenset({"v2_runner_on_failed", "runner_on_failed", "v2_on_any"})


class PrintedFailure(AnsibleActionFail):
    """Fails a task whose error is already on the screen."""

    def __init__(self, result: dict[str, t.Any]) -> None:
        super().__init__(result["msg"], result={"codes": result["codes"]} if "codes" in result else {})
        self.result.pop("exception", None)

    @property
    def omit_exception_key(self) -> bool:
        """Keep ansible-core 2.19 and later from adding the message again, with an excerpt of our playbook.

        Ansible has no documented way to do this. If it drops the property, the short message appears twice.
        """
        return True


def is_for_operator_only(task: t.Any) -> bool:
    """Tell whether the message of this task is read only at the terminal, or by ``read_full_message``."""
    if task.no_log or task.ignore_errors or task.failed_when or task.until or name_callback() != "default":
        return False
    return all(map(is_ours, (task.get_play(), task, *ansible_internals.list_rescuers(task)))) and not _is_forwarded()


def is_final(task: t.Any) -> bool:
    """Tell whether a failure of this task is certain to fail its host: nothing ignores, repeats or rescues it."""
    return not (task.ignore_errors or task.failed_when or task.until or ansible_internals.list_rescuers(task))


def is_ours(part: t.Any) -> bool:
    """Tell whether a play or task is written in this collection, and not in a user's playbook or hook."""
    if isinstance(getattr(part, "block", None), list):
        return all(map(is_ours, part.block))
    path = Path(str(part.get_path())).resolve()
    return any(path.is_relative_to(_ROOT / folder) for folder in ("playbooks", "roles"))


def _is_forwarded(kind: t.Any = CallbackBase) -> bool:
    """Tell whether a callback such as mail, junit or ARA takes failures to readers who do not see the terminal."""
    enabled = [name.rpartition(".")[2] for name in constants.config.get_config_value("CALLBACKS_ENABLED") or ()]
    needs_enabling = getattr(kind, "CALLBACK_NEEDS_ENABLED", getattr(kind, "CALLBACK_NEEDS_WHITELIST", False))
    is_active = not needs_enabling or kind.__module__.rpartition(".")[2] in enabled
    listens = kind is not CallbackBase and not _FAILURE_HOOKS.isdisjoint(vars(kind))
    if listens and is_active and getattr(kind, "CALLBACK_TYPE", "") != "stdout":
        return True
    return any(map(_is_forwarded, kind.__subclasses__()))


def is_read_later(task: t.Any) -> bool:
    """Tell whether a later task can read the other values in the result of a failure."""
    return bool(
        ansible_internals.list_rescuers(task) or (task.register and not (task.run_once or task.any_errors_fatal))
    )


def print_once(result: t.Mapping[str, t.Any], host: str) -> dict[str, t.Any]:
    """Print the message of a failure unless another host already has, and return a result that only points to it.

    ``host``: the one that the failure is about, for the commands that name none; empty if it is not known.
    """
    text = str(result["msg"])
    if host:
        text = text.replace("on this host `", f"on {host} `")
    with notes.lock_note("printed"):
        printed: dict[str, str] = notes.read("printed") or {}
        short = next((known for known, full in printed.items() if full == text), "")
        if not short:
            show(f"[ERROR]: {text}", constants.config.get_config_value("COLOR_ERROR"))
            # Each error needs a short message of its own, by which read_full_message finds it.
            short = f"Error {len(printed) + 1} of this run. {_SEE_ABOVE}" if printed else _SEE_ABOVE
            notes.write("printed", {**printed, short: text})
    kept = {key: value for key, value in result.items() if key not in ("remedies", "exception")}
    return {**kept, "msg": short}


def read_full_message(message: str) -> str:
    """Return the whole text of a message that ``print_once`` may have shortened, as for the HTML report."""
    return str((notes.read("printed") or {}).get(message, message))


def describe_failure(result: t.Mapping[str, t.Any]) -> str:
    """Return the whole error of a failed task, or those of the failed items of its loop; empty if it has not failed."""
    # The task can be a user's: dnf returns strings as its results, and failed_when gives no message.
    items = [each for each in result.get("results") or () if isinstance(each, t.Mapping)]
    failed = [each for each in items if each.get("failed") and each.get("msg")]
    failed = failed or ([result] if result.get("failed") else [])
    return "; ".join(read_full_message(str(each.get("msg") or "the task has failed")) for each in failed)
