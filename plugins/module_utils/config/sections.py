# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes settings within a section of a configuration file, such as ``Licensing``, and keeps all other text."""

from __future__ import annotations

import json
import typing as t

from ..common.errors import ConfigError
from . import document

Change = tuple[int, int, str]  # the start and the end of the old text, and the new one


def edit(text: str, name: str, settings: t.Mapping[str, object], *, where: str) -> str:
    """Return ``text``, which ends with a line break, with these settings; ConfigError if others would change too."""
    newline = "\r\n" if "\r\n" in text else "\n"
    line = document.format_option_line(name, settings)
    before, wanted = _read_settings(text), _read_settings(line)
    if all(setting in before for setting in wanted):
        return text
    root = None if document.is_blank(text) else document.compose(text, where)[0]
    if root and _find_value(root, name):
        changes = list(_list_changes(text, root, {name: settings}, newline))
    else:
        end = root.end_mark.index if root else len(text)
        changes = [(end, end, line + newline)]
    for start, end, new in sorted(changes, reverse=True):
        text = text[:start] + new + text[end:]
    expected = dict(before + wanted)
    for key, _value in before:
        if any(new_key.startswith(f"{key}:") for new_key in expected):  # an empty section has read as a value
            expected.pop(key, None)
    if sorted(_read_settings(text)) != sorted(expected.items()):
        raise ConfigError(
            f"the section {name} cannot be set without affecting other settings",
            where=where,
            hint="Write the section as an indented block, without aliases or colons in its names, or let the whole "
            "file be replaced (exclusive: true)",
        )
    return text


def _read_settings(text: str) -> list[tuple[str, str]]:
    """List the settings by the names that the server gives them: ``licensing:licensekey``."""
    return list(_flatten(document.load_first_mapping(text) or {}, ""))


def _flatten(mapping: t.Mapping[str, object], prefix: str) -> t.Iterator[tuple[str, str]]:
    for key, value in mapping.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{key.lower()}:")
        else:
            yield prefix + key.lower(), json.dumps(value)


def _find_value(mapping: t.Any, name: str) -> t.Any:
    return next((value for key, value in mapping.value if key.value.lower() == name.lower()), None)


def _list_changes(text: str, mapping: t.Any, settings: t.Mapping[str, object], newline: str) -> t.Iterator[Change]:
    """Yield the changes to a YAML mapping. New text is JSON, which is valid both in a block and between braces."""
    first = mapping.value[0][0].start_mark
    separator = ", " if mapping.flow_style else newline + " " * first.column
    for name, value in settings.items():
        node = _find_value(mapping, str(name))
        if node is None:
            yield first.index, first.index, f"{json.dumps(str(name))}: {json.dumps(value)}{separator}"
        elif isinstance(value, dict) and node.id == "mapping" and node.value:
            yield from _list_changes(text, node, value, newline)
        else:
            start = node.start_mark.index
            old = text[start : _find_end(node)].rstrip()
            # An empty value begins right after its colon, and a list may begin in the column of its key.
            space = " " if not old or node.start_mark.column == first.column else ""
            yield start, start + len(old), space + json.dumps(value)


def _find_end(node: t.Any) -> int:
    """Return where a value ends. PyYAML lets a block end only after the comments that follow it."""
    if node.id == "scalar" or node.flow_style:
        return int(node.end_mark.index)
    return _find_end(node.value[-1][1] if node.id == "mapping" else node.value[-1])
