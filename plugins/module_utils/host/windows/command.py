# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line of a service: which program and file it names, and the same line with the planned ones.

All other words stay as they are: what the vendor's installer writes there is not documented.
"""

from __future__ import annotations

import ntpath
import re

from ...common.versions import parse_release
from . import network

_PROGRAM = re.compile(r'^\s*(?:"([^"]*)"|(.*?\.exe)(?=\s|$))', re.IGNORECASE)
_CONFIG = re.compile(r'(?<=\s)(--?config[=\s]+|-ManagerConfig[:\s]+)(?:"([^"]*)"|(\S+))', re.IGNORECASE)


def build_node_command(program: str, config: str) -> str:
    """Return the command line of a node's service, as in the vendor's installation page of 26.1."""
    return f"{_quote(program)} --config={_quote(config)}"


def parse_program(line: str) -> str:
    found = _PROGRAM.match(line)
    return (found[1] or found[2] or "") if found else ""


def parse_config(line: str) -> str:
    """Return the configuration file that a command line names; empty if it names none."""
    named = _CONFIG.search(line)
    return (named[2] or named[3] or "") if named else ""


def split_words(line: str) -> list[str]:
    """Split a command line as .NET does: 2n backslashes before a quote are n, and one more makes the quote a letter."""
    words: list[str] = []
    word, is_quoted = None, False
    for slashes, char in re.findall(r"(\\*)(.|$)", line, re.DOTALL):
        if char == '"':
            word = (word or "") + slashes[: len(slashes) // 2] + '"' * (len(slashes) % 2)
            is_quoted ^= len(slashes) % 2 == 0
        elif char.strip() or (is_quoted and char):
            word = (word or "") + slashes + char
        elif word is not None or slashes:
            words.append((word or "") + slashes)
            word = None
    return words


def parse_program_version(line: str) -> str:
    """The version whose directory the program is in; empty if it is in none."""
    return next(filter(parse_release, reversed(re.split(r"[\\/]", parse_program(line))[:-1])), "")


def is_server(line: str, *, is_node: bool) -> bool:
    """Tell whether a command line runs the vendor's program itself, and no wrapper."""
    names = network.NODE_PROGRAMS if is_node else (network.MANAGER_PROGRAM,)
    return ntpath.basename(parse_program(line)).lower() in [name.lower() for name in names]


def apply_planned_paths(line: str, program: str, config: str) -> str:
    """Return the command line with this program and this file; unchanged if it has them."""
    given, named = _PROGRAM.match(line), _CONFIG.search(line)
    # Without quotes, Windows would try c:\Program.exe for c:\Program Files\….
    is_safe = given and (given[1] or not re.search(r"\s", program))
    if (
        is_safe
        and _is_same(parse_program(line), program)
        and (not named or _is_same(named[2] or named[3] or "", config))
    ):
        return line
    rest = line[given.end() if given else 0 :]
    rest = _CONFIG.sub(lambda option: option[1] + _quote(config, always=bool(option[2])), rest, count=1)
    return _quote(program, always=bool(given and given[1])) + rest


def _quote(path: str, *, always: bool = False) -> str:
    return f'"{path}"' if always or re.search(r"\s", path) else path


def _is_same(one: str, other: str) -> bool:
    """Compare two paths, ignoring non-ASCII letters: reg.exe prints in the console's code page, which loses some."""
    first, second = (re.sub(r"[^ ->@-~]+", "?", ntpath.normcase(ntpath.normpath(path))) for path in (one, other))
    return first == second
