# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the main process import each file of steps that a task has used, so that the workers of later tasks inherit it.

A worker ends with its task, and so do its imports. To import all steps at the start would slow down short playbooks.
"""

from __future__ import annotations

# This import adds a pair of fork handlers. Made during a fork, it would run only the second, which then fails.
import concurrent.futures.thread  # noqa: F401  # pylint: disable=unused-import
import contextlib
import importlib
import os
import sys
from pathlib import Path

from ansible import constants

_NOTES = Path(constants.DEFAULT_LOCAL_TMP, "eventstore-used-files")  # type: ignore[attr-defined] # set at import


def note(module: str) -> None:
    """Tell the main process that this worker has imported a Python module."""
    with contextlib.suppress(OSError):
        _NOTES.mkdir(exist_ok=True)
        (_NOTES / module).touch()


def import_before_each_fork() -> None:
    """Let this process import what its workers note. Ansible has no hook for a collection between two tasks."""
    main_process = os.getpid()

    def import_noted() -> None:
        if os.getpid() != main_process or not _NOTES.is_dir():
            return
        for module in sorted(set(os.listdir(_NOTES)) - set(sys.modules)):
            importlib.import_module(module)

    os.register_at_fork(before=import_noted)
