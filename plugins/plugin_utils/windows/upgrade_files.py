# SPDX-License-Identifier: GPL-3.0-or-later
"""The twin of ``module_utils/deploy/upgrade/host_files.py`` for a Windows host."""

from __future__ import annotations

import functools
import time
import typing as t
from datetime import datetime

from ...module_utils.config.state_types import UpgradeTraces
from ...module_utils.database import old_index
from ...module_utils.deploy.upgrade.host_files import Found
from ...module_utils.deploy.upgrade.note import SUFFIX
from . import disk, files

if t.TYPE_CHECKING:
    from ..common.windows_host import WindowsHost


def inspect(host: WindowsHost, config: str, data: t.Sequence[str], indexes: t.Sequence[str]) -> Found:
    """The size of the chunks stays unknown."""
    traces = UpgradeTraces(note="", note_age_s=0.0, chunk_sizes=[])
    if file := host.look(config + SUFFIX):
        traces["note"] = file.content.decode("utf-8", "replace")
        traces["note_age_s"] = time.time() - datetime.fromisoformat(f"{file.written}+00:00").timestamp()
    opener = functools.partial(disk.open_directory, host)
    return Found(traces, [old_index.try_survey(db, index, opener) for db, index in zip(data, indexes)])


def replace(host: WindowsHost, path: str, content: str, old_indexes: t.Sequence[str]) -> bool:
    file, opener = host.look(path), functools.partial(disk.open_directory, host)
    stored = file.content.decode("utf-8", "replace") if file else ""
    has_removed = old_index.remove_old(old_indexes, opener, is_dry_run=host.is_dry_run)
    if not host.is_dry_run:
        if content:  # also the same again, which renews its age
            files.write(host, {path: content.encode()})
        elif stored:
            host.remove(path)
    return stored != content or has_removed
