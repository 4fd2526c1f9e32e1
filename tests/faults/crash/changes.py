# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that apply to every small change of files, whatever they mean."""

from __future__ import annotations

import os
import stat
import typing as t
from pathlib import Path

from tests.faults.crash.disks import Action, Disks, Fault


def describe(directory: Path) -> dict[str, tuple[str, int, int, bytes]]:
    """Return the mode, owner and content of everything in a directory, by relative path."""
    found = {}
    for folder, folders, files in os.walk(directory):
        for path in (Path(folder, name) for name in (*folders, *files)):
            status = path.lstat()
            content = os.readlink(bytes(path)) if path.is_symlink() else path.read_bytes() if path.is_file() else b""
            found[str(path.relative_to(directory))] = (
                stat.filemode(status.st_mode),
                status.st_uid,
                status.st_gid,
                content,
            )
    return found


def read(path: Path) -> str | None:
    return path.read_text() if path.exists() else None


def check_cuts(
    disks: Disks, action: Action, look: t.Callable[[], object], *, between: t.Callable[[], bool] = lambda: False
) -> None:
    """Require that ``look`` sees the old or the new state after each cut, and the new one after a second run.

    After the end of the action, a cut must change nothing at all. ``between`` accepts further states before the end.
    """
    old, new, final = look(), [], []

    def act_and_remember() -> None:
        action()
        new.append(look())
        final.append(describe(disks.root))

    for crash in disks.cut_power(act_and_remember):
        assert new != [old]
        if crash.is_done:
            assert describe(disks.root) == final[0]
        else:
            assert look() in (old, new[0]) or between()
        action()
        assert look() == new[0]


def check_faults(
    disks: Disks,
    action: Action,
    look: t.Callable[[], object],
    *,
    on: Path,
    faults: t.Iterable[Fault] = (Fault.FULL, Fault.UNWRITABLE),
    between: t.Callable[[], bool] = lambda: False,
) -> None:
    """Require that each fault fails the action with an error that names the disk, and that a second run finishes."""
    old = look()
    for fault in faults:
        for failure in disks.inject(fault, action, on=on):
            assert str(on) in str(failure.error), "the error must name the disk that has failed"
            left, is_between = look(), between()
            action()
            assert look() != old
            assert left in (old, look()) or is_between
