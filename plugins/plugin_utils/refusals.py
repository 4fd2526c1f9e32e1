# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Prints the error that ends one of our playbooks once, as plain text.

Ansible would print it twice for each host, once as JSON, in which a command cannot be pasted. A result that a task, a
user's playbook or another stdout callback may read is never shortened.
"""

from __future__ import annotations

import hashlib
import re
import typing as t

from ansible import constants
from ansible.errors import AnsibleActionFail

from ansible_collections.eventstore.cluster.plugins.plugin_utils import internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.command_line import read_command_line
from ansible_collections.eventstore.cluster.plugins.plugin_utils.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.terminal import name_callback, show


class PrintedFailure(AnsibleActionFail):
    """Fails a task whose error is already on the screen."""

    def __init__(self, result: dict[str, t.Any]) -> None:
        super().__init__(result["msg"], result={"codes": result["codes"]} if "codes" in result else {})
        self.result.pop("exception", None)

    @property
    def omit_exception_key(self) -> bool:
        """Keep ansible-core 2.19 and later from adding the message again, with an excerpt of our playbook."""
        return True


def is_for_operator_only(task: t.Any) -> bool:
    """Tell whether a failure of this task is read by the person at the terminal, and by no later task."""
    if not read_command_line().playbook or name_callback() != "default" or task.no_log:
        return False
    is_handled = task.ignore_errors or task.failed_when or task.until or internals.is_rescued(task)
    return not is_handled and bool(task.run_once or task.any_errors_fatal or not task.register)


def print_once(result: t.Mapping[str, t.Any], host: str) -> dict[str, t.Any]:
    """Print the message of a failure unless another host already has, and return the result with only its cause."""
    text = str(result["msg"]).replace("on this machine `", f"on {host} `")
    note = f"printed {hashlib.sha256(text.encode(errors='replace')).hexdigest()}"
    with notes.lock_note("printed"):
        if not notes.read(note):
            show(f"[ERROR]: {text}", constants.config.get_config_value("COLOR_ERROR"))
            notes.write(note, True)
    cause = re.split(r"[.?]\s|`", " ".join(text.split()))[0].strip("-.: ")
    kept = {key: value for key, value in result.items() if key not in ("remedies", "exception")}
    return {**kept, "msg": f"{cause}. See the error above."}


__all__ = ["PrintedFailure", "is_for_operator_only", "print_once"]
