# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks before a start that es_service does not see: at boot, after an exit, or by systemctl.

A unit asks with a shell command, as it must not depend on Python; the built-in manager asks with a function.
"""

from __future__ import annotations

import re
import typing as t

from ...common.data_files import WRITER
from ...common.server_traits import traits
from ...config.keyed import list_json_folders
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


# A node that has written must open the same directory again. Only a plain absolute path counts as another one, because
# a doubt must not keep a cluster down. The server falls back on "data" if it may not write to its default directory.
_DEFAULTS = f"{traits('24.10.0').db} {traits('25.0.0').db} data"
# These can set or override the options, too. A node runs in the directory of its program.
_JSON_FILES = " ".join(f"{folder}/*.json" for folder in list_json_folders(traits("25.0.0"), "."))
_OTHER_DB = (
    "Correct the option. To move the data, use playbook eventstore.cluster.move_data; if you have copied them, start "
    "the node with playbook eventstore.cluster.start"
)
# $2: the directory of the unit's drop-ins, if it has a unit. One that replaces the command may set any option.
_COMPARISON = (
    f'; export LC_ALL=C; config=$1; [ -r "$1" ] && [ -n "$(tr -d "\\0" 2>/dev/null <"$dir/{WRITER}")" ] || exit 0; '
    '[ -z "$2" ] || ! grep -qs --exclude=es_service.conf "^ *ExecStart *=" "$2"/*.conf || exit 0; '
    f'! grep -qsiE "\\b(mem)?db\\W?\\s*:" {_JSON_FILES} || exit 0; '
    'option() { env | sed -nE "s/^(eventstore|kurrentdb)_+$1=//Ip" | grep . || tr -d "\\0\\r" <"$config" | '
    r"""sed -nE "/^\s*#/d; /(^|[^a-z_])$1\W?\s*:/I!d; s/(\s+#.*|\s+)\$//; s/^$1: +//I; """
    r"""s/^[\x22\x27]([^\x22\x27\\\\]*)[\x22\x27]\$/\1/; p"; }; """
    f'refuse() {{ echo "This node had its data in $dir, but $1. {_OTHER_DB}" >&2; exit 1; }}; '
    'case $(option "mem_?db") in [Tt]rue|TRUE) refuse "MemDb is true now";; esac; db=$(option db); '
    f'[ -n "$db" ] || {{ for db in {_DEFAULTS}; do [ ! "$db" -ef "$dir" ] || exit 0; done; refuse "Db is not set"; }}; '
    'case $db in /*) [ "$db" -ef "$dir" ] || [ "$(option db | wc -l)" -gt 1 ] || refuse "Db is $db now";; esac'
)
_DB_ARGUMENT = re.compile(r"(?i)-+(mem-?)?db([+-]|=.*)?")


def make_check(config: str, argv: t.Sequence[str] = (), drop_ins: str = "") -> list[str]:
    """Make a command that exits with 1 if the node is held, has lost its data, has other data, or would delete them.

    ``argv``: the node's command line, which overrides its options. ``drop_ins``: the directory of those of its unit.
    """
    script = _CHECK if any(map(_DB_ARGUMENT.fullmatch, argv)) else _CHECK + _COMPARISON
    return ["/bin/sh", "-c", script, "sh", config, *filter(None, [drop_ins])]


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
