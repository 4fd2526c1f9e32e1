# SPDX-License-Identifier: GPL-3.0-or-later
"""The note that each host keeps from before the first stop of an upgrade until its end, in ``CONFIG.upgrade``.

A later run, perhaps from another controller, could not tell a new fault from an old one without it.
"""

from __future__ import annotations

import json
import typing as t

from ...common.errors import FormatError
from ...common.untrusted_input import parse_json
from ...common.versions import parse_release

SUFFIX = ".upgrade"
FORMAT = 1


class Note(t.NamedTuple):
    """The cluster before its upgrade from version ``old`` to ``new``. None means unknown.

    ``projections``: those that ran. ``position``: up to there, only ``old`` has written the log.
    A restore goes back to ``time`` if there is continuous backup, and otherwise to the newest ``backup``.
    ``disabled``: the projections that the upgrade stops, and has to enable again. An empty list on one host says
    that this is done, whatever the notes of the other hosts have.
    ``is_paused``: the last run had upgrade_pause, so that only a person may go on. Releases before 4.0 did not note it.
    """

    old: str
    new: str
    projections: list[str] | None = None
    position: int | None = None
    time: str | None = None
    backup: str | None = None
    disabled: list[str] | None = None
    is_paused: bool | None = None


def format_note(note: Note) -> str:
    return json.dumps({"format": FORMAT, **note._asdict()}, indent=2) + "\n"


def parse_note(text: str) -> Note:
    """Read a note; raise FormatError if it is damaged or has another format."""
    found = parse_json(text)
    if not isinstance(found, dict) or found.get("format") != FORMAT:
        raise FormatError(f"expected the note of an upgrade in format {FORMAT}")
    old, new, names, position, time, backup, disabled, is_paused = (found.get(key) for key in Note._fields)
    has_versions = parse_release(str(old)) and parse_release(str(new))
    has_names = _are_names(names) and _are_names(disabled)
    has_position = position is None or (isinstance(position, int) and position >= 0)
    has_texts = all(text is None or isinstance(text, str) for text in (time, backup))
    if not (has_versions and has_names and has_position and has_texts and is_paused in (None, True, False)):
        raise FormatError("the note of an upgrade has an invalid value")
    return Note(str(old), str(new), names, position, time, backup, disabled, is_paused)


def _are_names(value: object) -> bool:
    return value is None or (isinstance(value, list) and all(isinstance(name, str) for name in value))
