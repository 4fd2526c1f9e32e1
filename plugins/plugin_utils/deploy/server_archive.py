# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the server's archive on the controller, once for all hosts and tasks. Each host checks its own copy again."""

from __future__ import annotations

import hashlib
import ntpath
import os
import typing as t

from ...module_utils.common.errors import DistributionError
from ...module_utils.deploy.software.archive import check_checksum, open_archive
from ...module_utils.host.coordination import Notes
from ..common.remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Software


class Wanted(t.NamedTuple):
    """The file at ``path`` must have this checksum, and the program ``executable`` of this version."""

    path: str
    checksum: str
    executable: str
    version: str
    is_for_windows: bool = False

    @classmethod
    def of(cls, software: Software, path: str, *, is_for_windows: bool) -> Wanted:
        """Describe the archive of a plan, which the controller has at ``path``."""
        checksum, version = str(software["checksum"]).lower(), ntpath.basename(software["home"])
        return cls(path, checksum, software["executable"], version, is_for_windows)


class Contents(t.NamedTuple):
    """What an archive unpacks to, as ``Archive`` describes it. ``program_head``: the program's first bytes, in hex."""

    top: str
    size: int
    top_level: list[str]
    paths: list[str]
    links: list[str]
    program_head: str


class _Refusal(t.NamedTuple):
    problem: str
    where: str
    hint: str


_READ: Notes[Contents | _Refusal] = Notes("archive", lasts_for_playbook=True)


def read(wanted: Wanted) -> Contents:
    """Return the contents of a fitting archive, or raise DistributionError. A file that has changed is read again."""
    note = _READ.of(_identify(wanted))
    with notes.lock_note(note.name):
        found = notes.recall(note)
        if found is None:
            found = _check(wanted)
            notes.keep(note, found)
    if isinstance(found, _Refusal):
        raise DistributionError(found.problem, where=found.where, hint=found.hint)
    return found


def _identify(wanted: Wanted) -> str:
    try:
        file = os.stat(wanted.path)
    except OSError as error:  # the check of the checksum reports it
        state: object = error.errno
    else:
        state = (file.st_ino, file.st_size, file.st_mtime_ns, file.st_ctime_ns)
    return hashlib.sha256(repr([*map(str, wanted), state]).encode()).hexdigest()


def _check(wanted: Wanted) -> Contents | _Refusal:
    try:
        check_checksum(wanted.path, wanted.checksum)
        with open_archive(wanted.path) as archive:
            if wanted.is_for_windows:
                archive.require_zip(wanted.executable, wanted.version)
            archive.require(wanted.executable)
            archive.require_version(wanted.version)
            return Contents(
                archive.top,
                archive.size,
                archive.top_level(),
                paths=list(map(str, archive.entries)),
                links=[str(entry) for entry in archive.entries if entry.kind == "link"],
                program_head=archive.read_head(wanted.executable).hex(),
            )
    except DistributionError as error:
        return _Refusal(error.problem, error.where, error.hint)
