# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows a JSON file of settings in a diff, one line for each, without its secrets and commands."""

from __future__ import annotations

import json
import typing as t
from fnmatch import fnmatchcase

from .errors import FormatError
from .secret import MASK
from .untrusted_input import parse_json

CORRUPT = "# Not shown: the file is corrupt.\n"


def build_diff(path: str, before: str | None, after: str | None, public: t.Sequence[str]) -> dict[str, str]:
    """Return the diff of a file. ``public``: patterns for the names whose values may be shown, such as nodes.*.data.

    Any other value is masked, so that a setting of a later release stays hidden. The diff still tells that it changes.
    """
    old, new = _read(before), _read(after)
    return {
        "before_header": path,
        "after_header": path,
        "before": CORRUPT if old is None else _format(old, old, public),
        "after": _format(new or {}, old or new or {}, public),
    }


def _read(text: str | None) -> dict[str, object] | None:
    """Return the settings by their dotted names; none for a missing file, and None for a corrupt one."""
    if text is None:
        return {}
    try:
        settings = parse_json(text.encode())
    except FormatError:
        return None
    return dict(_flatten("", settings)) if isinstance(settings, dict) else None


def _flatten(name: str, value: object) -> t.Iterator[tuple[str, object]]:
    if isinstance(value, list) and any(isinstance(item, (dict, list)) for item in value):
        value = {str(number): item for number, item in enumerate(value)}
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from _flatten(f"{name}.{key}" if name else key, inner)
    else:
        yield name, value


def _format(settings: t.Mapping[str, object], former: t.Mapping[str, object], public: t.Sequence[str]) -> str:
    lines = []
    for name, value in settings.items():
        shown = json.dumps(value, ensure_ascii=False)
        may_have_login = "@" in shown or "?" in shown  # as an address can, before its host or in its query
        if value not in (None, "") and (may_have_login or not any(fnmatchcase(name, each) for each in public)):
            shown = MASK if former.get(name, value) == value else f"{MASK} (new value)"
        lines.append(f"{name}: {shown}\n")
    return "".join(lines)
