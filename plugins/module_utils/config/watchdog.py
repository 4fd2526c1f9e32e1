# SPDX-License-Identifier: GPL-3.0-or-later
"""The watchdog file: one line ``# <command line>`` for each database node that a manager starts.

Known are three shipped spellings: ``# --config X``, ``#--config X`` and ``#--config=X``. How the vendor's manager
reads quotes, spaces in a path, comments or lines without ``#`` is documented nowhere, so none of them is written and
a file that has them is refused.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass, field

from ..common import secret
from ..common.errors import WatchdogError
from . import layers, options

# Every version knows --config; the version matters for no line of this file.
DATABASE_VERSION = "3.4.0"


@dataclass(frozen=True)
class Entry:
    """The command line of one database node, and the line (from 1) of the file it stands in."""

    arguments: tuple[str, ...]
    line: int = field(default=0, compare=False)

    @property
    def config(self) -> str | None:
        """The configuration file that the command line names, in any spelling of ``--config``."""
        return layers.find_config_file(options.option_set("database", DATABASE_VERSION), self.arguments)


def parse(text: str, *, where: str = "watchdog file") -> list[Entry]:
    """Read a watchdog file; WatchdogError names the line that cannot be understood for certain."""
    entries = []
    for number, raw in enumerate(text.removeprefix("\ufeff").split("\n"), start=1):
        line = raw.removesuffix("\r").strip(" \t")
        if not line:
            continue
        place = f"{where}, line {number}"
        if not line.startswith("#"):
            raise WatchdogError(
                f"a line begins with '#' and then has the options of a node, but this one is {mask(line)!r}",
                where=place,
                hint="Write the line as '# --config /path/to/database.yaml'",
            )
        arguments = tuple(re.split(r"[ \t]+", line[1:].strip(" \t")))
        require_expressible(arguments, where=place)
        entries.append(Entry(arguments, number))
    return entries


def mask(text: str) -> str:
    """Return the text of a watchdog file without the values of secret options."""
    lines = []
    for line in text.splitlines(keepends=True):
        words = line.replace("#", " ", 1).split()
        lines.append(secret.redact_secrets(line, secret.find_command_secrets(words)))
    return "".join(lines)


def require_expressible(arguments: t.Sequence[str], *, where: str) -> None:
    if not arguments or not arguments[0].startswith("-"):
        raise WatchdogError(
            f"expected the options of a node, such as '--config /path/to/database.yaml', got {list(arguments)!r}",
            where=where,
            hint="The file cannot have comments: remove the line, or write a node's arguments",
        )
    for argument in arguments:
        if not argument or any(char in " \"'" or not char.isprintable() for char in argument):
            raise WatchdogError(
                f"the argument {argument!r} is empty or has a space, a quote or a control character, "
                "and how a manager reads these in this file is not known",
                where=where,
                hint="Use a path without these characters",
            )
