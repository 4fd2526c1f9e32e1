# SPDX-License-Identifier: GPL-3.0-or-later
"""Shortens the diff of a deployment, in which hundreds of lines of new files would hide what changes.

Only additions are summarised. Whatever replaces or removes something keeps its full diff.
"""

from __future__ import annotations

import enum
import posixpath
import typing as t

from ...common.sentences import group_by_statement

Diff = t.Mapping[str, t.Any]

_FULL_PATHS = 3


class Subject(enum.Enum):
    """What a task of a deployment changes."""

    ACCOUNT = "the account"
    SOFTWARE = "the software"
    FENCE = "the fence"
    CERTIFICATES = "the certificates"
    REPOSITORY = "the settings of the backup repository"
    FIREWALL = "the firewall"
    BANS = "the bans"
    CONFIGURATION = "the configuration"
    SERVICES = "the services"
    TIMERS = "the timers"
    UPDATES = "the updates"


class Step(t.NamedTuple):
    """A change of the host, also in a dry run. ``module``: the one that has returned ``result``; empty for a step."""

    module: str
    subject: Subject
    result: t.Mapping[str, t.Any]

    @property
    def is_reviewed(self) -> bool:
        """Whether an operator reviews its new files, as they come from the inventory."""
        return self.module == "es_config" or self.subject is Subject.CERTIFICATES


def list_diffs(result: t.Mapping[str, t.Any]) -> list[Diff]:
    """Return the diffs of a module, which may return one, several or none."""
    diff = result.get("diff") or []
    return diff if isinstance(diff, list) else [diff]


def shorten(host: str, steps: t.Iterable[Step], *, shows_configuration: bool, is_new_host: bool = True) -> list[Diff]:
    """Return the diffs to show in full, and then a summary of the others with one line for each subject."""
    is_addition = _only_adds if is_new_host else _only_creates_files
    kept = []
    added: dict[str, list[str]] = {}
    for step in steps:
        for diff in list_diffs(step.result):
            if (shows_configuration and step.is_reviewed) or not is_addition(step, diff):
                kept.append(diff)
            else:
                added.setdefault(step.subject.value, []).extend(_name_additions(step, diff))
    if not added:
        return kept
    lines = [f"New on {host} (-v shows the full diff):"]
    lines += [f"+ {subject}{': ' if names else ''}{_join_paths(names)}" for subject, names in added.items()]
    return [*kept, {"prepared": "\n".join(lines)}]


def _only_adds(step: Step, diff: Diff) -> bool:
    """Tell whether a diff leaves everything that exists as it is."""
    if step.module == "es_distribution":
        return not step.result.get("removed")
    if step.module == "es_service":  # its diff also has the old state, and the old unit under its path if there is one
        return f"{step.result.get('unit')}:" not in diff["before"].splitlines()
    return not diff.get("before") and bool(diff.get("after"))


def _only_creates_files(step: Step, diff: Diff) -> bool:
    """Do as ``_only_adds`` for a deployed host, where a start or a first firewall changes what clients see."""
    if step.module == "es_service":
        return f"{step.result.get('unit')}:" in diff["after"].splitlines() and _only_adds(step, diff)
    is_file = step.module != "es_distribution" and "before_header" in diff
    return is_file and step.subject is not Subject.FIREWALL and _only_adds(step, diff)


def _name_additions(step: Step, diff: Diff) -> list[str]:
    """Return the paths that a diff adds, as far as it names them."""
    if step.module == "es_distribution":
        before, after = diff["before"], diff["after"]
        versions = [path for path in after["versions"] if path not in before["versions"]]
        return [*versions, *after["programs"], *after["directories"]]
    path = step.result.get("unit") or step.result.get("dest") or diff.get("before_header")
    return [path] if path else []


def _join_paths(paths: t.Iterable[str]) -> str:
    """Join paths. Many files of one directory have the notation of the shell: ``/etc/{a,b,c,d}``."""
    groups = group_by_statement((posixpath.dirname(path), path) for path in dict.fromkeys(paths))
    shown = []
    for directory, own in groups.items():
        names = ",".join(map(posixpath.basename, own))
        shown += own if len(own) <= _FULL_PATHS else [f"{directory}/{{{names}}}"]
    return ", ".join(shown)
