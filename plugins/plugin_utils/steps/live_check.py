# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook windows_live_check."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Again, Remedy
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from . import report

if t.TYPE_CHECKING:
    from ..common.step import Task


def require_consent(task: Task, *, url: str, file: str, home: str) -> None:
    """Fail unless the operator has allowed the test to change these for a moment."""
    if read_given(task.variables, task._templar).read("windows_live_check") != "yes":
        text = f"This check reserves {url} and writes {file} and {home}1 and 2 for a moment."
        raise TaskFailure.of([], text, [Remedy("To allow that", Again({"windows_live_check": "yes"}))])


def show(task: Task) -> None:
    """Name the hosts that have not failed."""
    hosts = ", ".join(task.variables["ansible_play_hosts"])
    done = "a dry run tests nothing" if task.is_dry_run else "all tests passed, and all changes were undone"
    report.tell(task, lines=[f"{hosts}: {done}"])
