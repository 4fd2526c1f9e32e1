# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the file cluster.secrets on a host, unless another run has changed it since this one read it."""

from __future__ import annotations

import contextlib
import fcntl
import os
import typing as t
from pathlib import Path

from ..common.dry_runs import read_only
from ..common.errors import FormatError, HostError
from ..config import cluster_secrets
from ..config.cluster_secrets import Secrets
from ..host import programs
from ..host.files import atomic, locks


class Outdated(t.NamedTuple):
    """The files that a run may replace: those with one of the ``digests``, and those before the ``serial``."""

    digests: list[str]
    serial: int

    def includes(self, file: Secrets) -> bool:
        return file.digest in self.digests or file.serial < self.serial


class Target(t.NamedTuple):
    """The paths of the file, of its ``spare`` on the data disk, and of the file in a ``former`` directory, if any."""

    path: str
    spare: str = ""
    former: str = ""


def write(target: Target, text: str, outdated: Outdated, *, check: bool) -> bool:
    """Store the text, and tell whether that is a change. Raise HostError if the present file is not outdated.

    The former file becomes a link, so that no copy is left behind, and an earlier inventory still finds the secrets.
    """
    file, wanted = Path(target.path), cluster_secrets.parse(text)
    if file.is_symlink() and file.exists() and not target.former:
        file = file.resolve()
    if not (check or file.parent.is_dir()):
        atomic.make_directory(file.parent)
        file.parent.chmod(0o755)  # whatever the umask, the nodes must reach their files
    with contextlib.nullcontext() if check else locks.lock(file.parent, fcntl.LOCK_EX):
        present = _read(file)
        if present and present != wanted and not outdated.includes(present):
            raise HostError(
                "the file has other secrets than this run, which may be newer, so it was not replaced",
                where=target.path,
                hint="If another run is at work, let it end. Then run this again, with all hosts up",
            )
        files = [file] if present != wanted or file.is_symlink() else []
        spare = Path(target.spare)
        if target.spare and spare.parent.is_dir() and _read(spare) != wanted:
            files.append(spare)
        is_left = bool(target.former) and _is_left_behind(Path(target.former), file, wanted, outdated)
        if not check:
            for each in files:
                atomic.clear(each)
                atomic.write(each, text.encode(), mode=cluster_secrets.MODE)
            if is_left:
                _replace_with_link(Path(target.former), file)
    return bool(files) or is_left


def _read(file: Path) -> Secrets | None:
    try:
        return cluster_secrets.parse(file.read_text("utf-8", "replace"))
    except (FileNotFoundError, FormatError):
        return None


def _is_left_behind(former: Path, file: Path, wanted: Secrets, outdated: Outdated) -> bool:
    """Tell whether a file is a second copy of the cluster's. The directory may be another cluster's on this host."""
    found = None if former.is_symlink() or former.parent.resolve() == file.parent.resolve() else _read(former)
    return bool(found and (found == wanted or found.digest in outdated.digests))


def _replace_with_link(former: Path, file: Path) -> None:
    link = former.with_name(f".{former.name}.{os.getpid()}.new")
    link.symlink_to(file)
    atomic.rename(link, former)


def remove_spare(path: str, *, check: bool) -> bool:
    """Delete the file on the data disk, and tell whether it was there."""
    is_there = os.path.lexists(path)
    if is_there and not check:
        atomic.remove(path)
    return is_there


@read_only
def list_addresses() -> list[str]:
    """Return the addresses that this host has now, without loopback."""
    return programs.said("hostname", "-I").split()
