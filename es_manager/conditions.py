# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the reasons not to start a node now: it would exit at once, or lose data.

The watchdog asks again until there is no reason. A node exits on a full disk, on data that it may not write, and with
too low a limit of open files (measured on 3.4.0 and 4.1.4).
"""

from __future__ import annotations

import os
import resource
import shutil
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.data_files import WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.space import CHUNK_BYTES, MIB
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS, option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.index_directory import require_safe_index
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot
from es_manager import output

if t.TYPE_CHECKING:
    from pathlib import Path

    from es_manager.process import Node

# Of Mono, and of .NET on Linux.
DISK_FULL = ("Disk full", "No space left on device")
NO_FILES = ("Too many open files",)


class End(t.NamedTuple):
    """The reason for a node's exit, according to its output. ``max_files``: the limit that was too low for a start."""

    disk_full: bool = False
    max_files: int = 0


def end(said: Path, since: int, *, had_started: bool) -> End:
    """Read why a node has exited. One that had started has lost its connections, and can open files again."""
    few = not had_started and output.says(NO_FILES, {said: since})
    return End(output.says(DISK_FULL, {said: since}), _get_max_files() if few else 0)


def obstacle(node: Node, last: End) -> str:
    """Return why the node must not be started now; empty if it may. ``last``: the reason for its last exit."""
    reason = _explain_lost_data(node.command[1:])
    if reason:
        return reason
    for directory in node.data:
        if not directory.is_dir():  # before the first start
            continue
        if reason := boot.find_truncation(str(directory)):  # also where no playbook has recorded the directory
            return reason
        for path in (directory, directory / WRITER):
            if path.exists() and not os.access(path, os.W_OK):
                if os.statvfs(path).f_flag & os.ST_RDONLY:
                    return f"{path} cannot be written: its disk is mounted read-only, check dmesg"
                return f"{path} cannot be written: it belongs to another account"
        if last.disk_full and shutil.disk_usage(directory).free < CHUNK_BYTES:
            return f"its disk was full. It is started again once {directory} has {CHUNK_BYTES // MIB} MiB of free space"
    if last.max_files >= _get_max_files():
        return f"{last.max_files} open files were too few for its start. Raise LimitNOFILE of the manager's service"
    return ""


def _get_max_files() -> int:
    """Return the limit of open files of this process, which the nodes inherit."""
    return resource.getrlimit(resource.RLIMIT_NOFILE)[0]


def _explain_lost_data(arguments: t.Sequence[str]) -> str:
    """Say which data the node would be started without, or what else its files say against a start."""
    try:
        config = layers.find_config_file(option_set("database", VERSIONS[-1]), arguments)
        home = history_marker.read_directory(config) or "" if config else ""
        node = (
            data.read_place(arguments, os.environ)
            if config and history_marker.locate_directory_note(config).exists()
            else None
        )
        if node and not node.in_memory and locations.is_same(node.index, node.db):
            require_safe_index(node.db, node.index)
        # A look at each chunk of data that are where they were would only delay the start.
        is_home = node and os.path.realpath(node.db) == home and os.path.exists(os.path.join(home, WRITER))
        losses = data.losses(node) if node and (node.in_memory or not is_home) else []
        if config and not losses:
            return boot.find_obstacle(config)
    except EventStoreError as error:
        return str(error)
    return "; ".join(f"{loss.text}. {loss.hint}" for loss in losses)
