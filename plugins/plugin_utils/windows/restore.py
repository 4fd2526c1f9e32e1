# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Hands the files of a Windows host to the steps of a restore."""

from __future__ import annotations

import functools
import ntpath
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import move_aside, ownership
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS
from ansible_collections.eventstore.cluster.plugins.module_utils.database import MARK, is_known_file
from ansible_collections.eventstore.cluster.plugins.module_utils.operations import restore
from ansible_collections.eventstore.cluster.plugins.module_utils.paths import normalize_path
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data, unfinished
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.backups import WindowsStore, mount_data
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.disk import WindowsDisk
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.files import read_file_text
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.host import Host
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import LOG, Mirror, open_mirror
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.servers import parse_options


def restore_node(host: Host, given: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Do the work of es_restore."""
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, given)
        config = str(mirror.mount_file(given["config"], where="config")) if given["config"] else None
        mirror.look(db, LOG)
        # In this order they are written: of a restore that is killed between two of them, the next run must know.
        notes = [unfinished.locate_restore(config), db / MARK, last_data.locate_marks_note(config)] if config else []
        mirror.watch(*(notes or [db / MARK]))
        target = restore.Target(
            {**given, "data": str(db), "index": str(index), "config": config},
            WindowsStore.open(mirror, given["path"], given["cluster"]["name"]),
            functools.partial(_require_own, mirror, given["config"], db, index),
        )
        result = restore.run(target, check=host.check_mode)
        return {**result, "previous": mirror.translate(result["previous"])} if "previous" in result else result


def _require_own(mirror: Mirror, config: str | None, db: Path, index: Path) -> None:
    """Compare the directories with those in the node's file."""
    if config:
        text = read_file_text(mirror.host, config)
        place = data.make_place(parse_options("database", VERSIONS[-1], text, config), config) if text else None
        in_use = ownership.Directories(place.db, place.index) if place else None
        planned = ownership.Directories(mirror.locate(db), mirror.locate(index))
        ownership.require_own(planned, in_use, None, WindowsPaths(mirror), restore.REFUSED)


class WindowsPaths:
    """The ``Paths`` of a Windows host. Two paths of one directory count as two."""

    def __init__(self, mirror: Mirror) -> None:
        self._mirror = mirror

    def is_same(self, one: str, other: str) -> bool:
        return normalize_path(one, windows=True) == normalize_path(other, windows=True)

    def find_parent(self, directory: str) -> str:
        return ntpath.dirname(directory)

    def has_database(self, directory: str) -> bool:
        return self._mirror.has_database(directory)

    def has_files(self, directory: str) -> bool:
        return any(is_known_file(entry.name) for entry in self._mirror.look(self._mirror.mount(directory), LOG))


def put_aside(mirror: Mirror, db: Path, index: Path) -> str:
    """Move the data of a stopped node aside, and return the directory of the host that has them now."""
    return mirror.locate(Path(move_aside.put_aside(str(db), str(index), WindowsDisk(mirror))))


__all__ = ["put_aside", "restore_node"]
