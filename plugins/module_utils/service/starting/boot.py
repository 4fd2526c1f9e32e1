# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The checks before a start that es_service does not see: at boot, after an exit, or by systemctl.

A unit asks with a shell command, as it must not depend on Python; the built-in manager asks with a function.
"""

from __future__ import annotations

from ...common.data_files import WRITER
from ...database import history_marker, truncation
from ...database.checkpoints import TRUNCATE
from ...database.data_directory import MARK, find
from . import holds

_EXCHANGED = (
    "are not those with which this node ran last. It could delete its own events, or those of the other nodes. Start "
    "it with playbook eventstore.cluster.start, which compares the data of all nodes"
)
_INCOMPLETE = f"{truncation.INCOMPLETE}. Reset it with playbook eventstore.cluster.repair"
_UNREADABLE = "cannot be read by the account $(id -un). Check User= of the unit, and the owner of the data"
_HOLD, _DIRECTORY, _MARKS = holds.HOLD_SUFFIX, history_marker.DIRECTORY_SUFFIX, history_marker.MARKS_SUFFIX
# $1: the node's configuration.
_CHECK = (
    f'[ ! -e "$1{_HOLD}" ] || {{ echo "This node is held until a playbook ends: $(cat "$1{_HOLD}")" >&2; '
    "exit 1; }; "
    f'[ -e "$1{_DIRECTORY}" ] || exit 0; IFS= read -r dir <"$1{_DIRECTORY}"; found=; '
    f'for file in "$dir" "$dir/{TRUNCATE}" "$dir/{MARK}"; do [ ! -e "$file" ] || [ -r "$file" ] || '
    f'{{ echo "$file {_UNREADABLE}" >&2; exit 1; }}; done; '
    f'for file in "$dir/{WRITER}" "$dir"/chunk-*; do [ -e "$file" ] && found=yes && break; done; '
    '[ -n "$found" ] || { echo "There is no database in $dir, where this node had its data '
    f"(as $1{_DIRECTORY} says). Mount its disk; where the data were moved, start it with playbook "
    'eventstore.cluster.start" >&2; exit 1; }; '
    f'[ ! -e "$dir/{TRUNCATE}" ] || [ "$(wc -c <"$dir/{TRUNCATE}")" -ge 8 ] || for file in "$dir"/chunk-*; do '
    f'[ ! -e "$file" ] || {{ echo "$dir/{TRUNCATE} {_INCOMPLETE}" >&2; exit 1; }}; done; '
    f'[ ! -e "$1{_MARKS}" ] || grep -qxF -e "$(head -n 1 "$dir/{MARK}" 2>/dev/null)" '
    f'"$1{_MARKS}" || {{ echo "The data in $dir {_EXCHANGED}" >&2; exit 1; }}'
)


def make_check(config: str) -> list[str]:
    """Make a command that exits with 1 if the node is held, has lost its data, has other data, or would delete them."""
    return ["/bin/sh", "-c", _CHECK, "sh", config]


def find_truncation(db: str) -> str:
    """Say why a node would delete the log in this directory; empty if it would not."""
    return f"{db}/{TRUNCATE} {_INCOMPLETE}" if truncation.is_incomplete(db) else ""


def find_obstacle(config: str) -> str:
    """Say why a node that has its data must not start; empty if it may."""
    hold = holds.read_hold(config)
    if hold:
        problem = holds.explain(hold)
        return f"{problem.text}. {problem.hint}"
    directory = history_marker.read_directory(config)
    if directory and history_marker.read(config, directory).is_exchanged and find(directory):
        return f"the data in {directory} {_EXCHANGED}"
    return find_truncation(directory) if directory else ""
