# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the missing files, directories and accounts of a unit, which systemd would only notice during the start."""

from __future__ import annotations

import glob
import os
import shutil
import typing as t

from ...host import accounts
from . import unit_start
from .start_script import UNKNOWN

if t.TYPE_CHECKING:
    from ..running.server_start import Start

# The directives that make systemd create a directory, and where it does so.
_MADE_BELOW = {
    "RuntimeDirectory": "/run",
    "StateDirectory": "/var/lib",
    "CacheDirectory": "/var/cache",
    "LogsDirectory": "/var/log",
    "ConfigurationDirectory": "/etc",
}


def find_missing(start: Start, provided: t.Container[str | None] = ()) -> t.Iterator[str]:
    """Report what the unit names and the host lacks. ``provided``: the names that the task itself answers for."""
    for pattern in filter(_is_required, start.directives.get("EnvironmentFile", ())):
        if pattern not in map(str, start.files) and not glob.glob(pattern):
            yield f"its unit needs {pattern} (EnvironmentFile), which does not exist"
    if start.directives.keys() & unit_start.OWN_PATHS:
        return
    for directive, path in _list_paths(start):
        if not _is_required(path) or path in provided:
            continue
        if os.path.exists(path):
            if directive.startswith("Exec") and not shutil.which(path):
                yield f"its unit runs {path} ({directive}), which is not executable"
        elif not _is_made_by_systemd(start, path):
            yield f"its unit needs {path} ({directive}), which does not exist"
    yield from _find_missing_accounts(start, provided)


def list_missing_directories(start: Start, among: t.Container[str]) -> list[str]:
    """List those of these directories that the unit makes writable, and without which systemd does not start it."""
    if start.directives.keys() & unit_start.OWN_PATHS:
        return []
    named = [path for path in _list_words(start, "ReadWritePaths") if path in among]
    return [path for path in named if not os.path.exists(path) and not _is_made_by_systemd(start, path)]


def _is_made_by_systemd(start: Start, path: str) -> bool:
    made, real = [], os.path.realpath(path)
    for directive, parent in _MADE_BELOW.items():
        made += [f"{parent}/{name}/" for name in _list_words(start, directive)]
    return any(each.startswith(f"{real}/") or real.startswith(each) for each in made)


def _find_missing_accounts(start: Start, provided: t.Container[str | None]) -> t.Iterator[str]:
    if "DynamicUser" in start.directives:
        return
    found = [("user", start.user, accounts.resolve_ids(start.user, None, is_dry_run=True)[0])]
    for group in (start.group, *_list_words(start, "SupplementaryGroups")):
        _uid, gid = accounts.resolve_ids(None, group, is_dry_run=True)
        found.append(("group", group, gid))
    for what, name, number in found:
        if number == accounts.NOT_YET_MADE and name not in provided and UNKNOWN not in str(name):
            yield f"its unit needs the {what} {name}, which does not exist"


def _list_paths(start: Start) -> t.Iterator[tuple[str, str]]:
    yield "WorkingDirectory", unit_start.get_last(start, "WorkingDirectory")
    for directive in ("ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths"):
        for path in _list_words(start, directive):
            yield directive, path
    for directive in ("StandardOutput", "StandardError"):  # such as append:PATH
        yield directive, os.path.dirname(unit_start.get_last(start, directive).partition(":")[2])
    if not start.directives.keys() & {"SetCredential", "SetCredentialEncrypted"}:  # which are defaults
        for path in unit_start.list_credentials(start):
            yield "LoadCredential", path
    if "ExecStartPre" not in start.directives:
        for path in start.needed:
            yield "in its script", path
    earlier = ""  # a command that names a later program may make it
    for directive in ("ExecStartPre", "ExecStart", "ExecStartPost"):
        for line in start.directives.get(directive, ()):
            program = "".join(unit_start.split(line)[:1]).lstrip("@:+!")
            if program not in earlier:
                yield directive, program
            earlier += line


def _list_words(start: Start, directive: str) -> list[str]:
    return unit_start.split(" ".join(start.directives.get(directive, ())))


def _is_required(path: str) -> bool:
    """Tell whether a path is known, and has no dash before it, which would make it optional."""
    return path.startswith("/") and UNKNOWN not in path
