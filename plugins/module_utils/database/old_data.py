# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the space that set-aside data and abandoned staging directories hold, for playbook status."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ..common.data_files import WRITER
from ..common.errors import Playbook
from ..common.space import format_byte_size
from .data_directory import ASIDE, COPY, DataDirectory


class OldData(t.TypedDict):
    """The ``bytes`` that deleting the directories which match these ``patterns`` would free."""

    bytes: int
    patterns: list[str]


def measure(nodes: t.Iterable[t.Mapping[str, t.Any]]) -> OldData:
    """Measure the set-aside data and the staging directories of a host's nodes, which status then offers to delete.

    A node without writer.chk is left out: it is in the middle of a restore or a repair, and still needs them.
    """
    patterns, found = [], []
    for node in nodes:
        db = Path(node["options"]["Db"])
        if not os.path.exists(db / WRITER):
            continue
        for directory in (db, db / (node["options"].get("Index") or "index")):
            staging = [path for path in DataDirectory(directory).list_staging() if not path.is_symlink()]
            for prefix, paths in ((ASIDE, DataDirectory(directory).list_set_aside()), (COPY, staging)):
                if paths:
                    patterns.append(f"{directory}/{prefix}*")
                    found += paths
    return OldData(bytes=_count_own_bytes(found), patterns=patterns)


def _count_own_bytes(directories: t.Iterable[Path]) -> int:
    """Return the space that deleting these directories would free. Files with a hard link elsewhere free none."""
    links: dict[tuple[int, int], int] = {}
    total = 0
    for directory in directories:
        for folder, _folders, names in os.walk(directory):
            for name in names:
                with contextlib.suppress(OSError):  # a file that has just gone holds no space
                    status = os.lstat(os.path.join(folder, name))
                    inode = status.st_dev, status.st_ino
                    links[inode] = links.get(inode, 0) + 1
                    total += status.st_blocks * 512 if links[inode] == status.st_nlink else 0
    return total


def describe(by_host: t.Mapping[str, OldData]) -> str:
    """Return the sentence that says how much space the old data hold and how to free it; empty if they hold none."""
    held = {host: old for host, old in by_host.items() if old["bytes"]}
    sizes = ", ".join(f"{format_byte_size(old['bytes'])} on {host}" for host, old in held.items())
    all_patterns = []
    for old in held.values():
        all_patterns += old["patterns"]
    patterns = " ".join(dict.fromkeys(all_patterns))
    advice = f"To free the space, delete {patterns} once no restore is unfinished and you will not go back to them"
    warning = f"They may hold the only copy of events that a restore has dropped, which {Playbook('backups')} shows"
    return f"{sizes}. {advice}. {warning}" if held else ""
