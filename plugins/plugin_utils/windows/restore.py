# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Hands the files of a Windows host to the steps of a restore."""

from __future__ import annotations

import functools
import ntpath
import typing as t
from pathlib import Path

from ...module_utils.common.errors import ServiceError
from ...module_utils.common.paths import normalize_path
from ...module_utils.config import document
from ...module_utils.config.options import VERSIONS
from ...module_utils.config.settings import Settings, Unknown, build_settings
from ...module_utils.database import history_marker, index_directory, move_aside, ownership
from ...module_utils.database.data_directory import MARK, is_known_file
from ...module_utils.recovery.restore.steps import node_restore
from ...module_utils.service.starting import holds
from ...module_utils.service.starting.place import make_place
from ..common.windows_host import WindowsHost
from .backups import WindowsStore, mount_data
from .disk import WindowsDisk
from .files import read_file_text
from .mirror import LOG, Mirror, open_mirror
from .servers import parse_options


def restore_node(host: WindowsHost, params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Do the work of es_restore."""
    given = {"options": {}, "environment": {}, "hold_owner": "", **params}
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, given)
        config = str(mirror.mount_file(given["config"], where="config")) if given["config"] else None
        mirror.look(db, LOG)
        # In this order they are written: of a restore that is killed between two of them, the next run must know.
        notes = [holds.locate_restore(config), db / MARK, history_marker.locate_marks_note(config)] if config else []
        mirror.watch(*(notes or [db / MARK]))
        target = node_restore.Target(
            {**given, "data": str(db), "index": str(index), "config": config},
            WindowsStore.open(mirror, given["path"], given["cluster"]["name"]),
            WindowsNode(mirror, given, db, index),
        )
        result = node_restore.run(target, check=host.check_mode)
        return {**result, "previous": mirror.translate(result["previous"])} if "previous" in result else result


class WindowsNode:
    """A ``Node`` of a Windows host. Its JSON files and its master keys are not read."""

    def __init__(self, mirror: Mirror, given: t.Mapping[str, t.Any], db: Path, index: Path) -> None:
        self._mirror, self._given, self._db, self._index = mirror, given, db, index

    @functools.cached_property
    def _text(self) -> str:
        """The content of the node's file; empty if it has none."""
        return (read_file_text(self._mirror.host, self._given["config"]) or "") if self._given["config"] else ""

    def require_safe_index(self) -> None:
        names = [entry.name for entry in self._mirror.look(self._index) if not entry.is_directory]
        for problem in index_directory.check_file_names(self._mirror.spell(self._index), names):
            raise ServiceError.of(problem)

    def require_own(self) -> None:
        mirror, config, text = self._mirror, self._given["config"], self._text
        place = make_place(parse_options("database", VERSIONS[-1], text, config), config) if text else None
        in_use = ownership.Directories(place.db, place.index) if place else None
        planned = ownership.Directories(mirror.locate(self._db), mirror.locate(self._index))
        ownership.require_own(planned, in_use, None, WindowsPaths(mirror), node_restore.REFUSED)

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        given = self._given
        if options:
            return build_settings(given["version"], options, given["environment"])
        found = {} if document.is_blank(self._text) else document.load_first_mapping(self._text)
        file = Unknown(f"{given['config']}, which is not a YAML mapping") if found is None else found
        return build_settings(given["version"], file, given["environment"], where=str(given["config"]))

    def read_keys(self, settings: Settings) -> None:  # noqa: ARG002 -- as in Node
        return None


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
