# SPDX-License-Identifier: GPL-3.0-or-later
"""The dump of options that a server prints at each start and with --what-if: read from 3.x to 26.x, written as 3.x.

3.4 to 20.10: a TAB before each line; 21.10, 22.10: five spaces; from 23.10: in groups, and all values begin in one
column, which is another one in each series. A title is an option's name in capital words. What stands behind it is the
raw text, not the value that the server makes of it. With LogConsoleFormat Json there are no such lines.
"""

from __future__ import annotations

import collections
import re
import typing as t

from ..common import server_traits
from ..common.errors import ConfigError, FormatError
from ..common.secret import MASK
from . import values
from .effective import DEFAULT, Effective, Setting
from .options import Option, OptionSet, Value, option_set

HEADING = "MODIFIED OPTIONS:"

_HEADING = re.compile(r"\s*(?:\[[^\]]*\]\s*)?(?:MODIFIED|DEFAULT) OPTIONS:\s*")
_START = re.compile(r"(\s+)([A-Z0-9][A-Z0-9 ]*):")
_SOURCE = re.compile(r"\((<DEFAULT>|[^()<>]+)\)\s*")
_WIDTH = 25  # of a title and its colon up to 20.10, behind which one blank stands; later layouts align by their longest
_VALUE = re.compile(r"\s+[A-Z0-9][A-Z0-9 ]*: +(?=\S)")
_EMPTY = "<empty>"


def parse(text: str) -> dict[str, tuple[str, str]]:
    """Map each title of the dump to its raw value and its source; ConfigError where there is no dump.

    A value can have line breaks, and spaces at its edges.
    """
    dump: dict[str, tuple[str, str]] = {}
    in_dump, title, lines = False, "", [""]
    column = _find_value_column(text)
    for line in text.split("\n"):
        start = _START.match(line) if in_dump else None
        if _HEADING.fullmatch(line):
            in_dump, title = True, ""
        elif start:  # what was open before had no source: it is the title of a group
            title, lines = start[2], [_read_after_title(line, start, column)]
        else:
            lines.append(line)
        last, source = _split_source(lines[-1]) if title else ("", "")
        if source:
            raw = "\n".join([*lines[:-1], last])
            dump[title] = ("" if raw == _EMPTY else raw, source)
            title = ""
    if not dump:
        first = next((line.strip() for line in text.splitlines() if line.strip()), "nothing")
        raise ConfigError(
            f"expected a dump of options with the heading MODIFIED OPTIONS, got {first[:200]!r}",
            hint="Up to 20.10 the server reports wrong options on standard error and exits with 0",
        )
    return dump


def read(text: str) -> Effective | None:
    """Read the last dump in a log, as the version whose options match it best; ConfigError where there is none.

    None up to 20.10, where nothing separates the parts of a list.
    """
    dump = parse(text[max(text.rfind(HEADING), 0) :])
    versions = (option_set("database", version) for version in reversed(server_traits.SAMPLES))
    options = min(versions, key=lambda candidate: len({option.title for option in candidate} ^ dump.keys()))
    settings = {
        option.name: _read_setting(options, option, *dump.get(option.title, ("", DEFAULT))) for option in options
    }
    return Effective(options, settings, ()) if options.keyed else None


def _read_setting(options: OptionSet, option: Option, raw: str, source: str) -> Setting:
    value = t.cast(Value, option.default)
    if source != DEFAULT or (option.path and raw):  # that of a path depends on which directories there are
        try:
            value = values.parse(option, raw, options.traits)
        except FormatError:
            value = raw
    return Setting(option, value, raw, source)


def _find_value_column(text: str) -> int:
    """Find the column in which most values begin; most are defaults, which have no leading spaces of their own."""
    starts = collections.Counter(match.end() for match in map(_VALUE.match, text.splitlines()) if match)
    return starts.most_common(1)[0][0] if starts else 0


def _read_after_title(line: str, start: re.Match[str], column: int) -> str:
    """Return the rest of the line after a title, without the spaces that align it."""
    if start[1] == "\t":
        column = max(start.end(), len(start[1]) + _WIDTH) + 1
    is_aligned = line[start.end() : column].isspace()
    return line[column:] if is_aligned else line[start.end() :].lstrip()


def _split_source(line: str) -> tuple[str, str]:
    """Split a line into the end of a value and the source in parentheses after it; "" where it has no source."""
    at = line.rfind("(")
    match = _SOURCE.fullmatch(line, at) if at >= 0 else None
    return (line[:at].removesuffix(" "), match[1]) if match else (line, "")


def render(effective: Effective) -> str:
    """Format the dump in the layout of 3.4 to 5.0. Unlike the server's, it masks secrets."""
    modified = [setting for setting in effective.values() if setting.source != DEFAULT]
    defaults = [setting for setting in effective.values() if setting.source == DEFAULT]
    lines = ["MODIFIED OPTIONS:", ""]
    for setting in [*modified, None, *defaults]:
        if setting is None:
            lines += ["" if modified else "NONE\n", "DEFAULT OPTIONS:", ""]
            continue
        shown = MASK if setting.option.secret and setting.raw else setting.raw or _EMPTY
        lines.append(f"\t{setting.option.title + ':':<25} {shown} ({setting.source})")
    return "\n".join(lines) + "\n"
