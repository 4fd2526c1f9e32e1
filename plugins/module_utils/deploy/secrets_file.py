# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the file cluster.secrets on a host, unless another run has changed it since this one read it."""

from __future__ import annotations

import contextlib
import fcntl
import typing as t
from pathlib import Path

from ..common.errors import FormatError, HostError
from ..config import cluster_secrets
from ..config.cluster_secrets import Secrets
from ..host.files import atomic, locks


class Outdated(t.NamedTuple):
    """The files that a run may replace: those with one of the ``digests``, and those before the ``serial``."""

    digests: list[str]
    serial: int


def write(path: str, text: str, outdated: Outdated, *, check: bool) -> bool:
    """Store the text, and tell whether that is a change. Raise HostError if the present file is not outdated."""
    file = Path(path)
    if not (check or file.parent.is_dir()):
        file.parent.mkdir(0o755, parents=True, exist_ok=True)
        atomic.sync_parent(file.parent)
    with contextlib.nullcontext() if check else locks.lock(file.parent, fcntl.LOCK_EX):
        present = _read(file)
        if present == cluster_secrets.parse(text):
            return False
        if present and present.digest not in outdated.digests and present.serial >= outdated.serial:
            raise HostError(
                "the file has other secrets than this run, which may be newer, so it was not replaced",
                where=path,
                hint="If another run is at work, let it end. Then run this again, with all hosts up",
            )
        if not check:
            atomic.write(file, text.encode(), mode=cluster_secrets.MODE)
    return True


def _read(file: Path) -> Secrets | None:
    try:
        return cluster_secrets.parse(file.read_text("utf-8", "replace"))
    except (FileNotFoundError, FormatError):
        return None
