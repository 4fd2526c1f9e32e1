# SPDX-License-Identifier: GPL-3.0-or-later
"""What an installed service of this collection runs."""

from __future__ import annotations

import typing as t
from pathlib import PurePosixPath

from ...common.versions import parse_release

NODE_EXECUTABLE = "--node-executable"
LIBRARY_PATH = "LD_LIBRARY_PATH"


class Installed(t.NamedTuple):
    """A unit of this collection, in the terms of the options of es_service."""

    command: t.Sequence[str]
    user: str | None
    group: str | None
    environment: t.Mapping[str, str]
    writable: t.Sequence[str]
    has_environment_file: bool


def parse_command_version(command: t.Sequence[str]) -> str:
    """Return the version whose directory holds the database node's program; "" if it is in none."""
    program = dict(zip(command, command[1:])).get(NODE_EXECUTABLE) or (command[0] if command else "")
    return next(filter(parse_release, reversed(PurePosixPath(program).parts[:-1])), "")
