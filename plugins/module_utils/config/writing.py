# SPDX-License-Identifier: GPL-3.0-or-later
"""The text of a configuration file: written, changed option by option, and shown without its secrets."""

from __future__ import annotations

import typing as t

from ..common.errors import ConfigError
from . import checks, sections, values
from .document import Document, Item, format_option_line, join_raw_list, read, read_written, to_text
from .options import OptionSet, Value


def render(options: OptionSet, wanted: t.Mapping[str, object], *, header: str = "") -> str:
    """Format a file with ``wanted`` in the given order. ConfigError lists every value the server would misread."""
    return to_text(checks.check(options, wanted).values, header=header)


def edit(text: str, checked: t.Mapping[str, Value], *, options: OptionSet, where: str) -> str:
    """Set the options ``checked`` in ``text``, in place or after the last option; all other lines stay as they are.

    A line whose value already reads as wanted is left alone; a byte order mark goes. ConfigError where lines cannot be
    changed one by one. A section keeps the settings that ``checked`` does not name.
    """
    plain = {name: value for name, value in checked.items() if not isinstance(value, dict)}
    text = _edit_options(text.removeprefix("\ufeff"), plain, options, where)
    for name, value in checked.items():
        if isinstance(value, dict):
            text = sections.edit(text, name, value, where=where)
    return text


def _edit_options(text: str, checked: t.Mapping[str, Value], options: OptionSet, where: str) -> str:
    document = read_written(text, where=where, keyed=options.keyed)
    lines = text.splitlines(keepends=True)
    newline = "\r\n" if "\r\n" in text else "\n"
    if lines and not lines[-1].endswith(("\n", "\r")):
        lines[-1] += newline
    first = {_normalize_name(options, item.key): item for item in reversed(document.items)}
    end = max((item.last_line for item in document.items), default=len(lines))
    added = [format_option_line(name, value) + newline for name, value in checked.items() if name not in first]
    lines[end:end] = added
    for name, item in sorted(first.items(), key=lambda pair: -pair[1].line):
        if name in checked and not _reads_as(options, name, item, checked[name]):
            rest = lines[item.last_line - 1][item.end_column :] if item.line == item.last_line else newline
            lines[item.line - 1 : item.last_line] = [format_option_line(name, checked[name]) + rest]
    edited = "".join(lines)
    _verify_edit(document, edited, checked, options)
    return edited


def _verify_edit(document: Document, edited: str, checked: t.Mapping[str, Value], options: OptionSet) -> None:
    kept = [(item.key, item.raw) for item in document.items if _normalize_name(options, item.key) not in checked]
    try:
        reread = read(edited, where=document.where, keyed=options.keyed)
        same = [name for name, _line in document.sections] == [name for name, _line in reread.sections]
        if same and kept == [
            (item.key, item.raw) for item in reread.items if _normalize_name(options, item.key) not in checked
        ]:
            first = {_normalize_name(options, item.key): item for item in reversed(reread.items)}
            if all(_reads_as(options, name, first[name], value) for name, value in checked.items()):
                return
    except (ConfigError, KeyError):
        pass
    raise ConfigError(
        "the file is written in a way in which single options cannot be changed safely",
        where=document.where,
        hint="Write one option a line, or let the whole file be replaced (exclusive: true)",
    )


def _normalize_name(options: OptionSet, key: str) -> str:
    option = options.find(key)
    return option.name if option else key


def _reads_as(options: OptionSet, name: str, item: Item, value: Value) -> bool:
    option = options.find(name)
    if option is None:
        return item.raw == value
    try:
        return values.parse(option, join_raw_list(item.raw), options.traits) == value
    except ValueError:
        return False
