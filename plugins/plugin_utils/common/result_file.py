# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the JSON report of a run true at every moment, so that a program never reads the success of an earlier run.

The first step of a playbook writes it as unfinished, each failure of a task is added, and the summary finishes it.
"""

from __future__ import annotations

import contextlib
import os
import typing as t

from ...module_utils.common import times
from ...module_utils.common.errors import EventStoreError, ProblemFacts, StorageError
from ...module_utils.deploy.reports.result import Result, Run, render
from ...module_utils.host.files import atomic
from .own_group import add_group_to_text
from .remote import notes

_NOTE = "JSON report"  # not a typed note, because it outlasts a playbook that another one imports


class _Report(t.NamedTuple):
    """``failures``: the errors and problems of all failed tasks of the run. ``is_led``: see ``lead``."""

    path: str
    run: Run
    result: Result = Result()
    failures: Result = Result()
    is_led: bool = False


def is_json(path: str | None) -> bool:
    return str(path).lower().endswith(".json")


def is_begun() -> bool:
    return notes.read(_NOTE) is not None


def begin(path: str, run: Run) -> None:
    """Replace the report of an earlier run, or raise StorageError."""
    with notes.lock_note(_NOTE):
        report = _load(path, run)
        _save(report if report.is_led else report._replace(run=run, result=Result()), is_finished=False)


def lead(path: str, run: Run, result: Result) -> None:
    """Keep the report unfinished, with this name and what is due, while the playbook runs others that it imports."""
    with notes.lock_note(_NOTE):
        _save(_load(path, run)._replace(run=run, result=result, is_led=True), is_finished=False)


def finish(path: str, run: Run, result: Result, *, is_last: bool = False) -> None:
    """Write the result of a playbook. After ``lead``, only the result that ``is_last`` finishes the report."""
    with notes.lock_note(_NOTE):
        report = _load(path, run)
        if report.is_led and not is_last:
            _save(report._replace(result=result._replace(due=report.result.due)), is_finished=False)
            return
        run = report.run if report.is_led else run
        _save(report._replace(run=run, result=result, is_led=False), is_finished=True)


def add_failure(cluster: str, error: str, problems: t.Sequence[ProblemFacts]) -> None:
    """Add the failure of a task to a report that ``is_begun``. No error here may hide that failure."""
    with contextlib.suppress(EventStoreError, OSError), notes.lock_note(_NOTE):
        report: _Report = notes.load(_NOTE)
        known = {problem["code"] for problem in report.result.problems}
        added = [problem for problem in problems if problem["code"] not in known]
        failures = Result(problems=[*report.failures.problems, *added], errors=[*report.failures.errors, error])
        run = report.run._replace(cluster=report.run.cluster or cluster)
        _save(report._replace(run=run, failures=failures), is_finished=True)


def _load(path: str, run: Run) -> _Report:
    full = os.path.abspath(os.path.expanduser(path))
    report: _Report | None = notes.load(_NOTE)
    return report if report and report.path == full else _Report(full, run)


def _save(report: _Report, *, is_finished: bool) -> None:
    result, failures = report.result, report.failures
    whole = result._replace(problems=[*failures.problems, *result.problems], errors=[*failures.errors, *result.errors])
    text = render(report.run, whole, time=times.format_iso(), is_finished=is_finished, complete=add_group_to_text)
    try:
        atomic.write(report.path, text.encode(), mode=0o600, durable=False)
    except OSError as error:
        hint = "Set eventstore_report to a file in a directory that exists on the controller"
        raise StorageError(
            f"the JSON report cannot be written: {error.strerror}", where=report.path, hint=hint
        ) from None
    notes.store(_NOTE, report)
