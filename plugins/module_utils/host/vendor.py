# SPDX-License-Identifier: GPL-3.0-or-later
"""The vendor's packages of the database on this machine."""

from __future__ import annotations

import shutil
import typing as t

# What the vendor has called its packages. Their scripts stop the node at each upgrade, and do not start it again.
DATABASE = ("eventstore*", "kurrentdb*")
Run = t.Callable[..., "tuple[int, str, str]"]  # such as programs.run


def program() -> str:
    """Return the package manager of this machine; empty if it is neither apt nor dnf."""
    return next((name for name in ("apt-get", "dnf") if shutil.which(name)), "")


def list_database_packages(run: Run) -> list[str]:
    """List the installed packages of the database that are not on hold; none without apt."""
    if program() != "apt-get":
        return []
    _status, output, _errors = run(["dpkg-query", "--show", "--showformat=${db:Status-Abbrev} ${Package}\n", *DATABASE])
    # ii: to be installed, and installed; hi: on hold.
    return [line.split()[1] for line in output.splitlines() if line.startswith("ii")]
